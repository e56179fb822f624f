import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Commits transactions with one record each, and aborts one after each of them, as quickly as the broker allows. Every
 * other one is aborted before it has a record. Ends at the first error.
 */
public final class QuickTransactions {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", args[0], "transactional.id", args[2], "acks", "all", "linger.ms", 0);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int index = 0; index < Integer.parseInt(args[3]); index++) {
                producer.beginTransaction();
                // Without this wait the client itself may send the commit before the batch, if its sender is held up.
                producer.send(new ProducerRecord<>(args[1], "committed " + index)).get();
                producer.commitTransaction();
                producer.beginTransaction();
                if (index % 2 == 0) sendOff(producer, new ProducerRecord<>(args[1], "aborted " + index));
                producer.abortTransaction();
            }
        }
    }

    /**
     * Waits until the record is on its way, but not for the response. An abort may overtake a record that the client
     * still holds, and the client then puts that record into the next transaction.
     */
    private static void sendOff(KafkaProducer<String, String> producer, ProducerRecord<String, String> record) {
        Metric sent = producer.metrics().values().stream()
            .filter(each -> each.metricName().name().equals("record-send-total"))
            .filter(each -> each.metricName().group().equals("producer-metrics"))
            .findAny().orElseThrow();
        Object before = sent.metricValue();
        Future<?> ack = producer.send(record);
        while (sent.metricValue().equals(before) && !ack.isDone()) Thread.yield();
    }
}
