import java.util.Map;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroDeserializationSchema;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroSerializationSchema;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;

/**
 * This program runs Flink's Confluent Avro format, and Confluent's Java client that it contains.
 * tests/gateway/test_other_serializers.py describes its input and output.
 */
public class FlinkFormat {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String url;
    private final Map<String, String> login;

    FlinkFormat(JsonNode job) {
        String user = job.get("user").asText();
        url = job.get("url").asText();
        login = user.isEmpty() ? Map.of() : Map.of(
            "basic.auth.credentials.source", "USER_INFO",
            "basic.auth.user.info", user + ":" + job.get("password").asText());
    }

    byte[] write(JsonNode step, Schema schema) throws Exception {
        String subject = step.get("topic").asText() + "-value";
        // Flink always registers the schema that it is given, so Confluent's client does the lookups.
        var client = new CachedSchemaRegistryClient(url, 10, login);
        String action = step.get("action").asText();
        if (action.equals("lookup")) {
            schema = ((AvroSchema) client.getSchemaById(client.getId(subject, new AvroSchema(schema)))).rawSchema();
        } else if (action.equals("latest")) {
            schema = ((AvroSchema) client.getSchemaById(client.getLatestSchemaMetadata(subject).getId())).rawSchema();
        }
        GenericRecord order = new GenericDatumReader<GenericRecord>(schema)
            .read(null, DecoderFactory.get().jsonDecoder(schema, step.get("value").toString()));
        return ConfluentRegistryAvroSerializationSchema.forGeneric(subject, schema, url, login).serialize(order);
    }

    Map<String, Object> perform(JsonNode step) {
        try {
            Schema schema = new Schema.Parser().parse(step.get("schema").asText());
            if (!step.get("action").asText().equals("read")) {
                return Map.of("bytes", write(step, schema));
            }
            GenericRecord order = ConfluentRegistryAvroDeserializationSchema.forGeneric(schema, url, login)
                .deserialize(step.get("bytes").binaryValue());
            return Map.of("value", JSON.readTree(order.toString()));
        } catch (Exception error) {
            Throwable cause = error;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            return Map.of("error", cause.toString());
        }
    }

    public static void main(String[] arguments) throws Exception {
        JsonNode job = JSON.readTree(System.in);
        var format = new FlinkFormat(job);
        var results = JSON.createArrayNode();
        job.get("steps").forEach(step -> results.addPOJO(format.perform(step)));
        JSON.writeValue(System.out, results);
    }
}
