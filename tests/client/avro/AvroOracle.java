import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

/**
 * Tells what Apache Avro makes of pairs of schemas. It reads a JSON array of [reader, writer] from its first argument.
 * To the second it writes, for each pair, the printed writer, the kinds of incompatibilities, and a random value of the
 * writer as JSON and as a payload.
 */
public final class AvroOracle {
  public static void main(String[] arguments) throws IOException {
    ObjectMapper mapper = new ObjectMapper();
    ArrayNode answers = mapper.createArrayNode();
    for (JsonNode pair : mapper.readTree(new File(arguments[0]))) {
      Schema reader = new Schema.Parser().parse(pair.get(0).asText());
      Schema writer = new Schema.Parser().parse(pair.get(1).asText());
      ObjectNode answer = answers.addObject().put("text", writer.toString());
      ArrayNode kinds = answer.putArray("kinds");
      SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities()
          .forEach(reason -> kinds.add(reason.getType().name()));
      Object value = new RandomData(writer, 1, answers.size()).iterator().next();
      ByteArrayOutputStream json = new ByteArrayOutputStream();
      ByteArrayOutputStream payload = new ByteArrayOutputStream();
      write(writer, value, EncoderFactory.get().jsonEncoder(writer, json));
      write(writer, value, EncoderFactory.get().binaryEncoder(payload, null));
      answer.put("json", json.toString("UTF-8")).put("payload", payload.toByteArray());
    }
    mapper.writeValue(new File(arguments[1]), answers);
  }

  private static void write(Schema schema, Object value, Encoder encoder) throws IOException {
    new GenericDatumWriter<>(schema).write(value, encoder);
    encoder.flush();
  }
}
