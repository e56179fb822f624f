import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs Apache Kafka's producer and consumer on one topic. Each input line is either a partition and a value to send, or
 * `flush`. Each output line starts with an event: acknowledged, unknown, flushed, seen or surprise.
 */
public final class ChaosClient {
    private static final PrintStream OUT = System.out;
    private static int session = 0;

    public static void main(String[] args) throws Exception {
        Thread consumer = new Thread(() -> consume(args[0], args[1]));
        consumer.setDaemon(true);
        consumer.start();
        produce(args[0], args[1]);
    }

    private static void produce(String brokers, String topic) throws Exception {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", brokers, "acks", "all", "enable.idempotence", true,
            "request.timeout.ms", 4000, "delivery.timeout.ms", 600_000, "max.block.ms", 600_000);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals("flush")) {
                    producer.flush();
                    say("flushed");
                    continue;
                }
                String[] words = line.split(" ");
                String value = words[1];
                producer.send(new ProducerRecord<>(topic, Integer.valueOf(words[0]), null, value), (metadata, error) -> {
                    if (error == null) {
                        say("acknowledged " + value + " " + (metadata.hasOffset() ? metadata.offset() : -1));
                        return;
                    }
                    say("unknown " + value + " " + oneLine(error));
                    // Unless data was lost, an idempotent producer only sees timeouts.
                    if (!(error instanceof TimeoutException)) say("surprise producer " + value + ": " + oneLine(error));
                });
            }
        }
    }

    /** Consumes as a group's only member, and resumes from its committed offsets even if the coordinator moves. */
    private static void consume(String brokers, String topic) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", brokers, "group.id", "chaos-java", "auto.offset.reset", "earliest",
            "auto.commit.interval.ms", 500, "request.timeout.ms", 4000, "default.api.timeout.ms", 60_000);
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                    session += 1;
                }
            });
            while (true) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    say("seen " + session + " " + record.partition() + " " + record.offset() + " " + record.value());
                }
            }
        } catch (RuntimeException error) {
            say("surprise consumer " + oneLine(error));
        }
    }

    private static String oneLine(Exception error) {
        return error.toString().replace('\n', ' ');
    }

    /** Called from both the producer's and the consumer's thread. */
    private static synchronized void say(String line) {
        OUT.println(line);
        OUT.flush();
    }
}
