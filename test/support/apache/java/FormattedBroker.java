import java.util.Arrays;

/**
 * Formats a directory and then runs the broker, which saves one JVM start. Arguments: the broker's properties file,
 * then the arguments for Apache Kafka's storage tool.
 */
public final class FormattedBroker {
    public static void main(String[] arguments) throws Exception {
        String[] ofStorageTool = Arrays.copyOfRange(arguments, 1, arguments.length);
        int status = kafka.tools.StorageTool.execute(ofStorageTool, System.out);
        if (status != 0) System.exit(status);
        kafka.Kafka.main(new String[] {arguments[0]});
    }
}
