// This program runs the Go clients of the schema registry. tests/gateway/test_other_serializers.py describes its
// input and output.
package main

import (
	"encoding/json"
	"log"
	"os"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// Confluent's serializers derive their Avro and JSON schemas from these types.
type Money struct {
	Cents int `json:"cents" avro:"cents"`
}

type Order struct {
	Name  string `json:"name" avro:"name"`
	Price Money  `json:"price" avro:"price"`
}

type step struct {
	Action, Type, Topic, Schema string
	Value                       Order
	Bytes                       []byte
}

type job struct {
	Library, URL, User, Password string
	Descriptors                  json.RawMessage
	Steps                        []step
}

type result struct {
	Bytes []byte `json:"bytes,omitempty"`
	Value *Order `json:"value,omitempty"`
	Error string `json:"error,omitempty"`
}

type library interface {
	write(step) ([]byte, error)
	read(step) (Order, error)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// emptyMessage returns a Protobuf message of the type shop.Order.
func (j job) emptyMessage() *dynamicpb.Message {
	var set descriptorpb.FileDescriptorSet
	files := must(protodesc.NewFiles(must(&set, protojson.Unmarshal(j.Descriptors, &set))))
	return dynamicpb.NewMessage(must(files.FindDescriptorByName("shop.Order")).(protoreflect.MessageDescriptor))
}

func (j job) toMessage(order Order) *dynamicpb.Message {
	message := j.emptyMessage()
	return must(message, protojson.Unmarshal(must(json.Marshal(order)), message))
}

func fromMessage(message *dynamicpb.Message) (order Order, err error) {
	err = json.Unmarshal(must(protojson.Marshal(message)), &order)
	return order, err
}

func perform(client library, s step) (answer result) {
	var err error
	if s.Action == "read" {
		answer.Value = new(Order)
		*answer.Value, err = client.read(s)
	} else {
		answer.Bytes, err = client.write(s)
	}
	if err != nil {
		return result{Error: err.Error()}
	}
	return answer
}

func main() {
	var j job
	if err := json.NewDecoder(os.Stdin).Decode(&j); err != nil {
		log.Fatal(err)
	}
	client := map[string]library{"confluent-go": confluent{j}, "franz-go": franz{j}}[j.Library]
	var results []result
	for _, s := range j.Steps {
		results = append(results, perform(client, s))
	}
	must(os.Stdout.Write(must(json.Marshal(results))))
}
