import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.util.SnapshotFileReader;
import org.apache.kafka.server.config.DefaultSupportedConfigChecker;
import org.apache.kafka.server.fault.LoggingFaultHandler;
import org.apache.kafka.shell.InteractiveShell;
import org.apache.kafka.shell.command.Commands;
import org.apache.kafka.shell.state.MetadataShellPublisher;
import org.apache.kafka.shell.state.MetadataShellState;

/**
 * Apache Kafka's metadata shell without its two races: FILE, and optionally a command. It uses the same reader, loader
 * and commands.
 *
 * MetadataShell hangs if its loader handles a snapshot's last records before the reader has reached the footer, which
 * sets the high watermark. It also runs the command as soon as the loader has applied an offset, which can be before
 * the image is published. Both happen with Apache Kafka's own files.
 */
public class OrderedMetadataShell {
    public static void main(String[] args) throws Exception {
        var highWatermark = new CompletableFuture<OptionalLong>();
        var loader = new MetadataLoader.Builder()
            .setFaultHandler(new LoggingFaultHandler("shell", () -> Runtime.getRuntime().halt(1)))
            .setNodeId(-1)
            .setHighWaterMarkAccessor(highWatermark::join)
            .setSupportedConfigChecker(new DefaultSupportedConfigChecker())
            .build();
        var reader = new SnapshotFileReader(args[0], loader);
        reader.startup();
        while (reader.highWaterMark().isEmpty()) Thread.sleep(1);
        // Closing waits until the reader has handed its last batch to the loader.
        reader.close();
        highWatermark.complete(reader.highWaterMark());

        var state = new MetadataShellState();
        var empty = state.root();
        loader.installPublishers(List.of(new MetadataShellPublisher(state))).get();
        while (state.root() == empty) Thread.sleep(1);

        if (args.length == 1) {
            System.out.println("Loading...\nStarting...");
            try (var shell = new InteractiveShell(state)) {
                shell.runMainLoop();
            }
        } else {
            var writer = new PrintWriter(System.out, false, StandardCharsets.UTF_8);
            new Commands(false).parseCommand(List.of(args).subList(1, args.length)).run(Optional.empty(), writer, state);
            writer.flush();
        }
        System.exit(0);
    }
}
