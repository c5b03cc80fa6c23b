// Loads a cluster of three brokers from many clients with franz-go, for tests/bench/threads.py.
//
// It creates the topic, and prints "start" once every consumer has had a record. After each line on standard input, it
// prints how many records have been consumed. It ends with its input.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	recordBytes  = 1024
	batchRecords = 16 // Java's default batch size holds so many.
)

var (
	bootstrap  = flag.String("bootstrap", "", "one broker")
	name       = flag.String("name", "", "the name of the topic and of the share group")
	partitions = flag.Int("partitions", 1, "the number of partitions")
	clients    = flag.Int("clients", 1, "the number of producers, and of consumers, each with its own connections")
	rate       = flag.Int("rate", 1000, "the records per second of all producers together")
	apart      = flag.Bool("apart", false, "whether brokers 1 and 2 only lead, and broker 3 only follows")
	queue      = flag.Bool("queue", false, "whether the consumers are members of one share group")
	consumed   atomic.Int64
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(*bootstrap), kgo.MetadataMinAge(100*time.Millisecond))...)
	must(err)
	return client
}

func createTopic() {
	topic := kmsg.CreateTopicsRequestTopic{Topic: *name, NumPartitions: int32(*partitions), ReplicationFactor: 3}
	if *apart {
		topic.NumPartitions, topic.ReplicationFactor = -1, -1
		for i := range int32(*partitions) {
			topic.ReplicaAssignment = append(topic.ReplicaAssignment,
				kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: []int32{1 + i%2, 3}})
		}
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	client := newClient()
	defer client.Close()
	response, err := request.RequestWith(context.Background(), client)
	must(err)
	must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

// Each batch goes to a random partition, with idempotence and acks=all.
func produce() {
	client := newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	value := make([]byte, recordBytes)
	interval := time.Second * time.Duration(batchRecords**clients) / time.Duration(*rate)
	time.Sleep(time.Duration(rand.Int63n(int64(interval))))
	for range time.Tick(interval) {
		batch := make([]*kgo.Record, batchRecords)
		partition := rand.Int31n(int32(*partitions))
		for i := range batch {
			batch[i] = &kgo.Record{Topic: *name, Partition: partition, Value: value}
		}
		must(client.ProduceSync(context.Background(), batch...).FirstErr())
	}
}

// Without a group, each consumer reads as many neighboring partitions as the range assignor would give it.
func consume(number int, active *sync.WaitGroup) {
	own := map[int32]kgo.Offset{}
	for i := number * *partitions / *clients; i < (number+1)**partitions / *clients; i++ {
		own[int32(i)] = kgo.NewOffset().AtStart()
	}
	options := []kgo.Opt{kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{*name: own})}
	if *queue {
		options = []kgo.Opt{kgo.ShareGroup(*name), kgo.ConsumeTopics(*name)}
	}
	client := newClient(append(options, kgo.FetchMaxWait(500*time.Millisecond))...)
	tellActive := sync.OnceFunc(active.Done)
	for {
		// A share consumer accepts its records with the next poll.
		if count := client.PollRecords(context.Background(), 0).NumRecords(); count > 0 {
			consumed.Add(int64(count))
			tellActive()
		}
	}
}

func main() {
	flag.Parse()
	createTopic()
	var active sync.WaitGroup
	active.Add(*clients)
	for number := range *clients {
		go produce()
		go consume(number, &active)
	}
	active.Wait()
	fmt.Println("start")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println(consumed.Load())
	}
}
