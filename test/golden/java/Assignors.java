import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.api.assignor.ConsumerGroupPartitionAssignor;
import org.apache.kafka.coordinator.group.api.assignor.MemberAssignment;
import org.apache.kafka.coordinator.group.api.assignor.SubscribedTopicDescriber;
import org.apache.kafka.coordinator.group.api.assignor.SubscriptionType;
import org.apache.kafka.coordinator.group.assignor.RangeAssignor;
import org.apache.kafka.coordinator.group.assignor.UniformAssignor;
import org.apache.kafka.coordinator.group.modern.Assignment;
import org.apache.kafka.coordinator.group.modern.GroupSpecImpl;
import org.apache.kafka.coordinator.group.modern.MemberSubscriptionAndAssignmentImpl;

/**
 * Assigns partitions as Apache Kafka's coordinator does. Reads one task per line from standard input, and writes one
 * result per line to standard output. Used by test/golden/assignors.test.ts.
 */
public class Assignors {
    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        PrintStream output = new PrintStream(System.out, false);
        for (String line = input.readLine(); line != null; line = input.readLine()) output.println(assign(line));
        output.flush();
    }

    private static String assign(String line) {
        Scanner words = new Scanner(line);
        ConsumerGroupPartitionAssignor assignor = words.next().equals("range") ? new RangeAssignor() : new UniformAssignor();
        SubscriptionType type = words.next().equals("alike") ? SubscriptionType.HOMOGENEOUS : SubscriptionType.HETEROGENEOUS;
        Uuid[] ids = new Uuid[words.nextInt()];
        Map<Uuid, Integer> partitions = new HashMap<>();
        for (int topic = 0; topic < ids.length; topic++) {
            ids[topic] = Uuid.fromString(words.next());
            partitions.put(ids[topic], words.nextInt());
        }
        Map<String, MemberSubscriptionAndAssignmentImpl> members = new LinkedHashMap<>();
        Map<Uuid, Map<Integer, String>> owners = new HashMap<>();
        for (int left = words.nextInt(); left > 0; left--) {
            String memberId = words.next();
            String instanceId = words.next();
            Set<Uuid> subscribed = new LinkedHashSet<>();
            for (int more = words.nextInt(); more > 0; more--) subscribed.add(ids[words.nextInt()]);
            Map<Uuid, Set<Integer>> assignment = new LinkedHashMap<>();
            for (int more = words.nextInt(); more > 0; more--) {
                Uuid topic = ids[words.nextInt()];
                int partition = words.nextInt();
                assignment.computeIfAbsent(topic, none -> new LinkedHashSet<>()).add(partition);
                owners.computeIfAbsent(topic, none -> new HashMap<>()).put(partition, memberId);
            }
            members.put(memberId, new MemberSubscriptionAndAssignmentImpl(
                Optional.empty(),
                instanceId.equals("-") ? Optional.empty() : Optional.of(instanceId),
                subscribed,
                new Assignment(Collections.unmodifiableMap(assignment))));
        }
        SubscribedTopicDescriber topics = new SubscribedTopicDescriber() {
            @Override
            public int numPartitions(Uuid topicId) {
                return partitions.getOrDefault(topicId, -1);
            }

            @Override
            public Set<String> racksForPartition(Uuid topicId, int partition) {
                return Set.of();
            }
        };
        Map<String, MemberAssignment> result = assignor.assign(new GroupSpecImpl(members, type, owners), topics).members();
        StringBuilder text = new StringBuilder();
        for (String memberId : members.keySet()) {
            MemberAssignment assignment = result.get(memberId);
            text.append(memberId);
            Map<String, Set<Integer>> sorted = new TreeMap<>();
            if (assignment != null) assignment.partitions().forEach((id, own) -> sorted.put(id.toString(), new TreeSet<>(own)));
            sorted.forEach((id, own) -> {
                if (own.isEmpty()) return;
                text.append(' ').append(id);
                for (int partition : own) text.append(',').append(partition);
            });
            text.append(';');
        }
        return text.toString();
    }
}
