package main

import (
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/types/dynamicpb"
)

// confluent uses the serializers and deserializers of confluent-kafka-go.
type confluent struct{ job }

// client returns a new client, whose cache is empty.
func (c confluent) client() schemaregistry.Client {
	if c.User == "" {
		return must(schemaregistry.NewClient(schemaregistry.NewConfig(c.URL)))
	}
	return must(schemaregistry.NewClient(schemaregistry.NewConfigWithBasicAuthentication(c.URL, c.User, c.Password)))
}

func (c confluent) write(s step) ([]byte, error) {
	common := *serde.NewSerializerConfig()
	common.AutoRegisterSchemas = s.Action == "register"
	common.UseLatestVersion = s.Action == "latest"
	switch s.Type {
	case "AVRO":
		config := avrov2.NewSerializerConfig()
		config.SerializerConfig = common
		return must(avrov2.NewSerializer(c.client(), serde.ValueSerde, config)).Serialize(s.Topic, &s.Value)
	case "JSON":
		config := jsonschema.NewSerializerConfig()
		config.SerializerConfig, config.EnableValidation = common, true
		return must(jsonschema.NewSerializer(c.client(), serde.ValueSerde, config)).Serialize(s.Topic, &s.Value)
	default:
		config := protobuf.NewSerializerConfig()
		config.SerializerConfig = common
		return must(protobuf.NewSerializer(c.client(), serde.ValueSerde, config)).Serialize(s.Topic, c.toMessage(s.Value))
	}
}

func (c confluent) read(s step) (order Order, err error) {
	switch s.Type {
	case "AVRO":
		reader := must(avrov2.NewDeserializer(c.client(), serde.ValueSerde, avrov2.NewDeserializerConfig()))
		err = reader.DeserializeInto(s.Topic, s.Bytes, &order)
	case "JSON":
		config := jsonschema.NewDeserializerConfig()
		config.EnableValidation = true
		err = must(jsonschema.NewDeserializer(c.client(), serde.ValueSerde, config)).DeserializeInto(s.Topic, s.Bytes, &order)
	default:
		// The deserializer finds the message's name in the registry's schema, and then its type in ProtoRegistry.
		reader := must(protobuf.NewDeserializer(c.client(), serde.ValueSerde, protobuf.NewDeserializerConfig()))
		if err = reader.ProtoRegistry.RegisterMessage(c.emptyMessage().Type()); err != nil {
			return order, err
		}
		var message any
		if message, err = reader.Deserialize(s.Topic, s.Bytes); err == nil {
			return fromMessage(message.(*dynamicpb.Message))
		}
	}
	return order, err
}
