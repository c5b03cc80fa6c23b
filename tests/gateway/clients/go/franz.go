package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
)

// franz uses franz-go's package sr. It has a client and the wire format, and leaves the payload to other libraries.
type franz struct{ job }

// Order is the second message of its Protobuf file.
var orderIndex = []int{1}

func (f franz) client() *sr.Client {
	if f.User == "" {
		return must(sr.NewClient(sr.URLs(f.URL)))
	}
	return must(sr.NewClient(sr.URLs(f.URL), sr.BasicAuth(f.User, f.Password)))
}

func (f franz) parseAvro(schema sr.Schema) avro.Schema {
	var names avro.SchemaCache
	for _, reference := range schema.References {
		part := must(f.client().SchemaByVersion(context.Background(), reference.Subject, reference.Version))
		must(avro.ParseWithCache(part.Schema.Schema, "", &names))
	}
	return must(avro.ParseWithCache(schema.Schema, "", &names))
}

func (f franz) find(s step) (sr.SubjectSchema, error) {
	ctx, subject, schema := context.Background(), s.Topic+"-value", sr.Schema{Schema: s.Schema}
	if err := schema.Type.UnmarshalText([]byte(s.Type)); err != nil {
		return sr.SubjectSchema{}, err
	}
	switch s.Action {
	case "register":
		return f.client().CreateSchema(ctx, subject, schema)
	case "lookup":
		return f.client().LookupSchema(ctx, subject, schema)
	default:
		return f.client().SchemaByVersion(ctx, subject, -1)
	}
}

func (f franz) write(s step) ([]byte, error) {
	found, err := f.find(s)
	if err != nil {
		return nil, err
	}
	var payload []byte
	var index []int
	switch found.Type {
	case sr.TypeAvro:
		payload, err = avro.Marshal(f.parseAvro(found.Schema), s.Value)
	case sr.TypeJSON:
		payload, err = json.Marshal(s.Value)
	default:
		index = orderIndex
		payload, err = proto.Marshal(f.toMessage(s.Value))
	}
	return append(must(new(sr.ConfluentHeader).AppendEncode(nil, found.ID, index)), payload...), err
}

func (f franz) read(s step) (order Order, err error) {
	var header sr.ConfluentHeader
	id, payload, err := header.DecodeID(s.Bytes)
	if err != nil {
		return order, err
	}
	schema, err := f.client().SchemaByID(context.Background(), id)
	if err != nil {
		return order, err
	}
	switch schema.Type {
	case sr.TypeAvro:
		err = avro.Unmarshal(f.parseAvro(schema), payload, &order)
	case sr.TypeJSON:
		err = json.Unmarshal(payload, &order)
	default:
		index, rest, err := header.DecodeIndex(payload, len(orderIndex))
		if !slices.Equal(index, orderIndex) {
			return order, fmt.Errorf("the message index is %v (%v)", index, err)
		}
		message := f.emptyMessage()
		return fromMessage(must(message, proto.Unmarshal(rest, message)))
	}
	return order, err
}
