// Producer sends three orders to the topic "orders" and prints where each was stored.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := cmp.Or(os.Getenv("MOLDAU_BROKERS"), "127.0.0.1:9092")
	// The client is idempotent and waits for all in-sync replicas by default.
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(brokers, ",")...),
		kgo.DefaultProduceTopic("orders"),
		kgo.AllowAutoTopicCreation(),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	results := client.ProduceSync(ctx,
		kgo.KeyStringRecord("alice", `{"item": "coffee", "cents": 450}`),
		kgo.KeyStringRecord("bob", `{"item": "tea", "cents": 300}`),
		kgo.KeyStringRecord("alice", `{"item": "cake", "cents": 525}`),
	)
	for _, result := range results {
		if result.Err != nil {
			log.Fatalf("an order was not delivered: %v", result.Err)
		}
		fmt.Printf("sent to partition %d at offset %d\n", result.Record.Partition, result.Record.Offset)
	}
}
