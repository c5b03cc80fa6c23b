// This program runs the JavaScript clients of the schema registry. tests/gateway/test_other_serializers.py describes
// its input and output.
import { json } from "node:stream/consumers";
import { createFileRegistry, fromJson, toJson } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { Ajv2020 } from "ajv/dist/2020.js";

const job = await json(process.stdin);

async function confluent() {
  const { default: library } = await import("@confluentinc/schemaregistry");
  const order = createFileRegistry(fromJson(FileDescriptorSetSchema, job.descriptors)).getMessage("shop.Order");
  const classes = {
    AVRO: [library.AvroSerializer, library.AvroDeserializer],
    JSON: [library.JsonSerializer, library.JsonDeserializer],
    PROTOBUF: [library.ProtobufSerializer, library.ProtobufDeserializer],
  };
  const login = { basicAuthCredentials: { credentialsSource: "USER_INFO", userInfo: `${job.user}:${job.password}` } };
  // A new client has an empty cache.
  const client = () => new library.SchemaRegistryClient({ baseURLs: [job.url], ...(job.user ? login : {}) });
  return {
    write({ action, type, topic, value }) {
      const config = { autoRegisterSchemas: action === "register", useLatestVersion: action === "latest" };
      const serializer = new classes[type][0](client(), library.SerdeType.VALUE, { ...config, validate: true });
      if (type !== "PROTOBUF") return serializer.serialize(topic, value);
      serializer.registry.add(order);
      return serializer.serialize(topic, fromJson(order, value));
    },
    async read({ type, topic }, bytes) {
      const deserializer = new classes[type][1](client(), library.SerdeType.VALUE, { validate: true });
      const value = await deserializer.deserialize(topic, bytes);
      return type === "PROTOBUF" ? toJson(order, value) : value;
    },
  };
}

async function kafkajs() {
  const { SchemaRegistry } = await import("@kafkajs/confluent-schema-registry");
  const login = { auth: { username: job.user, password: job.password } };
  // The default validator knows only draft 7 of JSON Schema, but Confluent's Go serializer writes draft 2020-12.
  const options = () => ({ JSON: { ajvInstance: new Ajv2020() } });
  const client = () => new SchemaRegistry({ host: job.url, ...(job.user ? login : {}) }, options());
  return {
    async write({ action, type, topic, schema, value }) {
      const registry = client();
      const subject = `${topic}-value`;
      const findId = {
        register: async () => (await registry.register({ type, schema }, { subject })).id,
        lookup: () => registry.getRegistryIdBySchema(subject, { type, schema }),
        latest: () => registry.getLatestSchemaId(subject),
      };
      return registry.encode(await findId[action](), value);
    },
    read: (_step, bytes) => client().decode(bytes),
  };
}

async function perform(library, step) {
  try {
    if (step.action === "read") return { value: await library.read(step, Buffer.from(step.bytes, "base64")) };
    return { bytes: (await library.write(step)).toString("base64") };
  } catch (error) {
    return { error: String(error) };
  }
}

const chosen = await { "confluent-js": confluent, kafkajs }[job.library]();
const results = [];
for (const step of job.steps) results.push(await perform(chosen, step));
console.log(JSON.stringify(results));
