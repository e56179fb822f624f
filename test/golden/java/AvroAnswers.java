import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.SchemaCompatibilityType;

/** Reads pairs of schemas, one in each line, and prints the results of Avro's own library. */
public final class AvroAnswers {
  public static void main(String[] args) throws Exception {
    ObjectMapper mapper = new ObjectMapper();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      JsonNode pair = mapper.readTree(line);
      ObjectNode result = mapper.createObjectNode();
      Schema reader = parse(pair.get("reader").asText(), result, "reader");
      Schema writer = parse(pair.get("writer").asText(), result, "writer");
      if (reader != null && writer != null) {
        result.put("reads", SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType()
            == SchemaCompatibilityType.COMPATIBLE);
      }
      System.out.println(mapper.writeValueAsString(result));
    }
  }

  private static Schema parse(String text, ObjectNode result, String name) {
    try {
      Schema schema = new Schema.Parser().parse(text);
      result.put(name, schema.toString());
      return schema;
    } catch (RuntimeException invalid) {
      result.putNull(name);
      return null;
    }
  }
}
