import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies a topic up to its current end with Flink's exactly-once sink: BOOTSTRAP SOURCE TARGET. The job deliberately
 * fails once partway through.
 */
public final class FlinkCopy {
  private static volatile boolean hasFailed;

  public static void main(String[] arguments) throws Exception {
    Configuration configuration = new Configuration();
    configuration.setString("restart-strategy.type", "fixed-delay");
    configuration.setString("restart-strategy.fixed-delay.delay", "100 ms");
    configuration.setString("parallelism.default", "1");
    StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
    environment.enableCheckpointing(200);
    KafkaSource<String> source = KafkaSource.<String>builder()
        .setBootstrapServers(arguments[0])
        .setTopics(arguments[1])
        .setStartingOffsets(OffsetsInitializer.earliest())
        .setBounded(OffsetsInitializer.latest())
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    KafkaSink<String> sink = KafkaSink.<String>builder()
        .setBootstrapServers(arguments[0])
        .setRecordSerializer(KafkaRecordSerializationSchema.builder()
            .setTopic(arguments[2])
            .setValueSerializationSchema(new SimpleStringSchema())
            .build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix("flink")
        .setProperty("transaction.timeout.ms", "60000")
        .build();
    environment.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
        .map(value -> {
          Thread.sleep(2);
          if (value.equals("200") && !hasFailed) {
            hasFailed = true;
            throw new IllegalStateException("once on the way");
          }
          return value;
        })
        .returns(String.class)
        .sinkTo(sink);
    environment.execute();
  }
}
