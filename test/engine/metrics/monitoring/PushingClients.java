import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/**
 * Arguments: a broker, a topic, a file. Sends 25 records and reads them, with clients that push their metrics. When the
 * file appears, prints its metrics as OpenTelemetry's own classes read them, and ends.
 */
public class PushingClients {
    public static void main(String[] args) throws Exception {
        Map<String, Object> producing = Map.of("bootstrap.servers", args[0], "client.id", "java-producer");
        Map<String, Object> consuming = Map.of("bootstrap.servers", args[0], "client.id", "java-consumer",
            "group.id", "java", "auto.offset.reset", "earliest");
        try (var producer = new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer());
             var consumer = new KafkaConsumer<>(consuming, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            for (int sent = 0; sent < 25; sent++) {
                producer.send(new ProducerRecord<>(args[1], "record")).get();
                consumer.poll(Duration.ofMillis(60));
            }
            while (!Files.exists(Path.of(args[2]))) consumer.poll(Duration.ofMillis(200));
        }
        System.out.println(MetricsData.parseFrom(Files.readAllBytes(Path.of(args[2]))));
    }
}
