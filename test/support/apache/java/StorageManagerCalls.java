import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Calls a RemoteStorageManager. Each line of the input is `copy DIRECTORY`, `fetch DIRECTORY` or `delete DIRECTORY`. The
 * directory has `call.properties` (a broker's keys and the segment), and the segment's files or room for them.
 */
public class StorageManagerCalls {
  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ", 2);
      Path directory = Path.of(words[1]);
      Properties call = new Properties();
      try (InputStream file = Files.newInputStream(directory.resolve("call.properties"))) {
        call.load(file);
      }
      try (RemoteStorageManager manager = open(call)) {
        RemoteLogSegmentMetadata segment = segment(call);
        if (words[0].equals("copy")) copy(manager, segment, directory);
        else if (words[0].equals("fetch")) fetch(manager, segment, directory);
        else manager.deleteLogSegmentData(segment);
      }
    }
    System.exit(0);
  }

  static RemoteStorageManager open(Properties call) throws Exception {
    Map<String, Object> settings = new HashMap<>(Map.of("node.id", 1));
    for (String key : call.stringPropertyNames()) {
      if (key.startsWith("rsm.config.")) settings.put(key.substring("rsm.config.".length()), call.getProperty(key));
    }
    Class<?> kind = Class.forName(call.getProperty("remote.log.storage.manager.class.name"));
    RemoteStorageManager manager = (RemoteStorageManager) kind.getConstructor().newInstance();
    manager.configure(settings);
    return manager;
  }

  static long number(Properties call, String key) {
    return Long.parseLong(call.getProperty(key));
  }

  static RemoteLogSegmentMetadata segment(Properties call) {
    Uuid topicId = Uuid.fromString(call.getProperty("topicId"));
    var partition = new TopicIdPartition(topicId, (int) number(call, "partition"), call.getProperty("topic"));
    Map<Integer, Long> epochs = new TreeMap<>();
    for (String entry : call.getProperty("leaderEpochs").split(",")) {
      epochs.put(Integer.parseInt(entry.split("@")[0]), Long.parseLong(entry.split("@")[1]));
    }
    byte[] custom = HexFormat.of().parseHex(call.getProperty("customMetadata"));
    return new RemoteLogSegmentMetadata(
        new RemoteLogSegmentId(partition, Uuid.fromString(call.getProperty("segmentId"))),
        number(call, "startOffset"),
        number(call, "endOffset"),
        number(call, "maxTimestampMs"),
        (int) number(call, "brokerId"),
        number(call, "eventTimestampMs"),
        (int) number(call, "sizeBytes"),
        custom.length == 0 ? Optional.empty() : Optional.of(new CustomMetadata(custom)),
        RemoteLogSegmentState.COPY_SEGMENT_STARTED,
        epochs);
  }

  static void copy(RemoteStorageManager manager, RemoteLogSegmentMetadata segment, Path directory) throws Exception {
    var data = new LogSegmentData(
        directory.resolve("log"),
        directory.resolve("offset"),
        directory.resolve("time"),
        Optional.of(directory.resolve("transaction")).filter(Files::exists),
        directory.resolve("producerSnapshot"),
        ByteBuffer.wrap(Files.readAllBytes(directory.resolve("leaderEpoch"))));
    Optional<CustomMetadata> custom = manager.copyLogSegmentData(segment, data);
    if (custom.isPresent()) Files.write(directory.resolve("customMetadata"), custom.get().value());
  }

  static void fetch(RemoteStorageManager manager, RemoteLogSegmentMetadata segment, Path directory) throws Exception {
    Files.copy(manager.fetchLogSegment(segment, 0), directory.resolve("log"));
    Files.copy(manager.fetchLogSegment(segment, segment.segmentSizeInBytes() / 2), directory.resolve("secondHalf"));
    Files.copy(manager.fetchIndex(segment, IndexType.OFFSET), directory.resolve("offset"));
    Files.copy(manager.fetchIndex(segment, IndexType.TIMESTAMP), directory.resolve("time"));
    Files.copy(manager.fetchIndex(segment, IndexType.PRODUCER_SNAPSHOT), directory.resolve("producerSnapshot"));
    Files.copy(manager.fetchIndex(segment, IndexType.LEADER_EPOCH), directory.resolve("leaderEpoch"));
    try {
      Files.copy(manager.fetchIndex(segment, IndexType.TRANSACTION), directory.resolve("transaction"));
    } catch (RemoteResourceNotFoundException absent) {
      System.err.println("no transaction index for " + directory);
    }
  }
}
