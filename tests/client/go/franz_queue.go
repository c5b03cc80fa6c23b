// franz-go as a member of a share group. tests/client/README.md says what it does with each record and what it prints.
package main

import (
	"context"
	"fmt"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const renewals = 8

func franzQueue(bootstrap, topic, group, mode string) {
	options := []kgo.Opt{kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.ClientID("franz-go"),
		kgo.ShareGroup(group), kgo.ConsumeTopics(topic), kgo.ShareMaxRecords(7), kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				fmt.Printf("refused\t%v\n", results.Error())
			}
		})}
	if mode == "record_limit" {
		options = append(options, kgo.ShareMaxRecordsStrict())
	}
	client := given(kgo.NewClient(options...))
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for running.Err() == nil {
		records := client.PollRecords(running, 0).Records()
		for _, record := range records {
			fmt.Printf("got\t%d %s\n", record.DeliveryCount(), record.Value)
		}
		if len(records) > 0 && mode == "hold" {
			<-running.Done()
		}
		for _, record := range records {
			record.Ack(process(client, record))
		}
		must(client.FlushAcks(context.Background()), "acknowledging")
	}
	client.Close()
	fmt.Println("closed")
}

func process(client *kgo.Client, record *kgo.Record) kgo.AckStatus {
	kind, _, _ := strings.Cut(string(record.Value), " ")
	if kind == "pause" {
		time.Sleep(time.Second)
	}
	for i := 0; kind == "slow" && i < renewals; i++ {
		time.Sleep(time.Second)
		record.Ack(kgo.AckRenew)
		must(client.FlushAcks(context.Background()), "renewing")
	}
	switch {
	case kind == "poison", kind == "retry" && record.DeliveryCount() == 1:
		return kgo.AckRelease
	case kind == "reject":
		return kgo.AckReject
	}
	return kgo.AckAccept
}
