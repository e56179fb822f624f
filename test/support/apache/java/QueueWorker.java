import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A share consumer that rejects every tenth record. It prints the offset and delivery count of each, and whether the
 * broker confirmed the acknowledgements of a poll. It holds the locks of its second poll until a line comes on its
 * standard input, and ends at the value "end".
 */
public final class QueueWorker {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", args[0], "group.id", args[1], "share.acknowledgement.mode", "explicit",
            "share.acquire.mode", "record_limit", "max.poll.records", 20);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[2]));
            int polls = 0;
            for (boolean isOver = false; !isOver; ) {
                var records = consumer.poll(Duration.ofMillis(200));
                if (records.isEmpty()) continue;
                if (++polls == 2) {
                    System.out.println("holding");
                    System.in.read();
                }
                for (var record : records) {
                    System.out.println(record.offset() + "x" + record.deliveryCount().orElseThrow());
                    consumer.acknowledge(record, record.offset() % 10 == 9 ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
                    isOver |= record.value().equals("end");
                }
                var errors = consumer.commitSync(Duration.ofMinutes(1)).values();
                boolean isConfirmed = !errors.isEmpty() && errors.stream().allMatch(error -> error.isEmpty());
                System.out.println(isConfirmed ? "confirmed" : "failed");
            }
        }
    }
}
