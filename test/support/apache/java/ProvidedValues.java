import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/** ProvidedValues FILE TEXTS: resolves each line of TEXTS with the config providers of FILE, and prints it. */
public class ProvidedValues {
  public static void main(String[] arguments) throws Exception {
    Properties properties = new Properties();
    properties.load(Files.newBufferedReader(Path.of(arguments[0])));
    for (String text : Files.readAllLines(Path.of(arguments[1]))) {
      properties.put("value", text);
      try {
        Object value = new AbstractConfig(new ConfigDef(), properties, false).originals().get("value");
        System.out.println("=" + java.net.URLEncoder.encode((String) value, "UTF-8").replace("+", "%20"));
      } catch (ConfigException refused) {
        System.out.println("refused");
      }
    }
  }
}
