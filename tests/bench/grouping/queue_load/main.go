// Loads a share group with franz-go, for tests/bench/grouping/queues.py.
//
// It fills the topic, lets every consumer join and get a record, and then reads the given number of records, or as many
// as it can in 15 seconds. It prints "start" before that part and the number of records after it, and waits for a line
// on standard input before it goes on after each.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	recordBytes = 1024
	batchBytes  = 17_000 // This holds 16 records, as Java's default batch size does.
	warmUpStep  = 4000
	readTime    = 15 * time.Second
)

var (
	bootstrap = flag.String("bootstrap", "", "the broker")
	name      = flag.String("name", "", "the name of the topic and of the group, which must start at the earliest offset")
	consumers = flag.Int("consumers", 1, "the number of consumers, each with its own connections")
	records   = flag.Int64("records", 0, "the number of records to read")
	perPoll   = flag.Int("per-poll", 500, "the most records that a consumer asks for")
	flushEach = flag.Bool("flush-each", false, "whether a consumer waits for the answer to each acknowledgement")
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(*bootstrap))...)
	must(err)
	return client
}

func produce(producer *kgo.Client, count int64) {
	value := make([]byte, recordBytes)
	rand.Read(value)
	for range count {
		producer.Produce(context.Background(), &kgo.Record{Topic: *name, Value: value},
			func(_ *kgo.Record, err error) { must(err) })
	}
	must(producer.Flush(context.Background()))
}

// A consumer stops while the gate is locked, so that the records to be measured are all there before the first is read.
type group struct {
	gate     sync.RWMutex
	accepted atomic.Int64
	active   atomic.Int64 // This counts the consumers that have had a record.
	seenLock sync.Mutex
	seen     []bool // This is indexed by offset. A record's first delivery can be lost with its session.
}

func (g *group) count(offset int64) {
	g.seenLock.Lock()
	defer g.seenLock.Unlock()
	for int64(len(g.seen)) <= offset {
		g.seen = append(g.seen, false)
	}
	if !g.seen[offset] {
		g.seen[offset] = true
		g.accepted.Add(1)
	}
}

func (g *group) consume() {
	client := newClient(kgo.ShareGroup(*name), kgo.ConsumeTopics(*name), kgo.ShareMaxRecords(int32(*perPoll)),
		kgo.ShareMaxRecordsStrict(), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				log.Print(results.Error())
			}
		}))
	for first := true; ; {
		polled := client.PollRecords(context.Background(), 0).Records()
		if first && len(polled) > 0 {
			first = false
			g.active.Add(1)
		}
		g.gate.RLock()
		for _, record := range polled {
			record.Ack(kgo.AckAccept)
			if *flushEach {
				must(client.FlushAcks(context.Background()))
			}
			g.count(record.Offset)
		}
		g.gate.RUnlock()
	}
}

func (g *group) await(count int64) {
	for g.accepted.Load() < count {
		time.Sleep(time.Millisecond)
	}
}

func main() {
	flag.Parse()
	input := bufio.NewScanner(os.Stdin)
	producer := newClient(kgo.ProducerBatchMaxBytes(batchBytes), kgo.ProducerBatchCompression(kgo.NoCompression()))
	var g group
	for range *consumers {
		go g.consume()
	}
	// This also warms up the broker.
	produced := int64(0)
	deadline := time.Now().Add(readTime)
	for (produced < *records/2 && time.Now().Before(deadline)) || g.active.Load() < int64(*consumers) {
		produce(producer, warmUpStep)
		produced += warmUpStep
		g.await(produced)
	}
	g.gate.Lock()
	produce(producer, *records)
	fmt.Println("start")
	input.Scan()
	g.gate.Unlock()
	deadline = time.Now().Add(readTime)
	for g.accepted.Load() < produced+*records && time.Now().Before(deadline) {
		time.Sleep(time.Millisecond)
	}
	fmt.Println(g.accepted.Load() - produced)
	input.Scan()
}
