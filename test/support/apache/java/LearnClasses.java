import java.io.ByteArrayInputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/**
 * Uses a broker, the clients and the common tools in one JVM, so that its class archive has what the tests load.
 * Arguments: the broker's properties file and its address.
 */
public final class LearnClasses {
    private static CompletableFuture<Void> toolEnd;

    public static void main(String[] arguments) throws Exception {
        // Otherwise the broker's threads would keep the JVM alive after a failure.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        String file = arguments[0];
        String address = arguments[1];
        kafka.tools.StorageTool.execute(
            new String[] {"format", "--standalone", "-t", "bWlsbHJhY2UtdGVzdC0wMQ", "-c", file}, System.out);
        KafkaRaftServer server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file)), Time.SYSTEM);
        server.startup();
        interceptExit();
        System.setIn(new ByteArrayInputStream("a\n".getBytes()));
        for (String line : List.of(
            "TopicCommand --create --topic a --config retention.ms=100000",
            "TopicCommand --describe",
            "ConsoleProducer --topic a --compression-codec lz4",
            "consumer.ConsoleConsumer --topic a --group a --from-beginning --max-messages 1 --timeout-ms 60000",
            "consumer.group.ConsumerGroupCommand --describe --group a",
            "GetOffsetShell",
            "LogDirsCommand --describe",
            "reassign.ReassignPartitionsCommand --list",
            "FeatureCommand describe",
            "MetadataQuorumCommand describe --status")) {
            runTool(line.replaceFirst("( |$)", " --bootstrap-server " + address + " ").split(" "));
        }
        useClients(address);
        server.shutdown();
        System.exit(0);
    }

    private static void useClients(String address) {
        Map<String, Object> sending = Map.of("bootstrap.servers", address, "transactional.id", "a");
        try (var producer = new KafkaProducer<>(sending, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("a", "b"));
            producer.commitTransaction();
        }
        var text = new StringDeserializer();
        Map<String, Object> reading = Map.of(
            "bootstrap.servers", address, "group.id", "b", "group.protocol", "consumer", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(reading, text, text)) {
            consumer.subscribe(List.of("a"));
            consumer.poll(Duration.ofSeconds(60));
            consumer.commitSync();
        }
        try (var consumer = new KafkaShareConsumer<>(Map.of("bootstrap.servers", address, "group.id", "c"), text, text)) {
            consumer.subscribe(List.of("a"));
            consumer.poll(Duration.ofSeconds(1));
        }
    }

    /** Tools end with an exit, which must stop only their own thread. Apache Kafka 4.4 moved the class that decides. */
    private static void interceptExit() throws Exception {
        String moved = "org/apache/kafka/common/utils/internals/Exit";
        boolean isMoved = ClassLoader.getSystemResource(moved + ".class") != null;
        Class<?> exit = Class.forName(isMoved ? moved.replace('/', '.') : "org.apache.kafka.common.utils.Exit");
        Class<?> procedure = Class.forName(exit.getName() + "$Procedure");
        Object parking = Proxy.newProxyInstance(exit.getClassLoader(), new Class<?>[] {procedure}, (self, method, values) -> {
            toolEnd.complete(null);
            while (true) LockSupport.park();
        });
        exit.getMethod("setExitProcedure", procedure).invoke(null, parking);
        Class<?> adder = Class.forName(exit.getName() + "$ShutdownHookAdder");
        Object ignoring = Proxy.newProxyInstance(exit.getClassLoader(), new Class<?>[] {adder}, (self, method, values) -> null);
        exit.getMethod("setShutdownHookAdder", adder).invoke(null, ignoring);
    }

    private static void runTool(String[] words) throws Exception {
        CompletableFuture<Void> end = toolEnd = new CompletableFuture<>();
        String[] arguments = List.of(words).subList(1, words.length).toArray(String[]::new);
        var main = Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class);
        new Thread(() -> {
            try {
                main.invoke(null, (Object) arguments);
                end.complete(null);
            } catch (ReflectiveOperationException failure) {
                end.completeExceptionally(failure);
            }
        }).start();
        end.get();
    }
}
