import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Prints the decisions of Apache Kafka's StandardAuthorizer. Each line of standard input has rules and requests,
 * separated by `|`; fields are separated by spaces, and codes are those of the protocol:
 *
 *   everyone|resource name pattern principal host operation permission;...|principal host operation resource name;...
 *
 * `everyone`: 1 if resources without rules are open to all. A request without a name is about all resources of its
 * type. The output has a 1 or 0 for each request.
 */
public class AccessOracle {
    public static void main(String[] args) throws Exception {
        StandardAuthorizer[] authorizers = {authorizer(false), authorizer(true)};
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] parts = line.split("\\|", -1);
            StandardAuthorizer authorizer = authorizers[Integer.parseInt(parts[0])];
            authorizer.loadSnapshot(rules(parts[1]));
            authorizer.completeInitialLoad();
            StringBuilder decisions = new StringBuilder();
            for (String query : parts[2].split(";")) decisions.append(isAllowed(authorizer, query) ? '1' : '0');
            out.println(decisions);
        }
        out.flush();
    }

    static StandardAuthorizer authorizer(boolean allowsEveryone) {
        StandardAuthorizer authorizer = new StandardAuthorizer();
        authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        authorizer.configure(Map.of(
                "super.users", "User:root",
                "allow.everyone.if.no.acl.found", String.valueOf(allowsEveryone)));
        return authorizer;
    }

    static Map<Uuid, StandardAcl> rules(String text) {
        Map<Uuid, StandardAcl> rules = new HashMap<>();
        if (text.isEmpty()) return rules;
        for (String rule : text.split(";")) {
            String[] f = rule.split(" ");
            rules.put(Uuid.randomUuid(), new StandardAcl(
                    ResourceType.fromCode(Byte.parseByte(f[0])), f[1], PatternType.fromCode(Byte.parseByte(f[2])),
                    f[3], f[4], AclOperation.fromCode(Byte.parseByte(f[5])),
                    AclPermissionType.fromCode(Byte.parseByte(f[6]))));
        }
        return rules;
    }

    static boolean isAllowed(StandardAuthorizer authorizer, String query) throws Exception {
        String[] f = query.split(" ");
        Asker asker = new Asker(new KafkaPrincipal("User", f[0]), InetAddress.getByName(f[1]));
        AclOperation operation = AclOperation.fromCode(Byte.parseByte(f[2]));
        ResourceType type = ResourceType.fromCode(Byte.parseByte(f[3]));
        if (f.length == 4) {
            return authorizer.authorizeByResourceType(asker, operation, type) == AuthorizationResult.ALLOWED;
        }
        ResourcePattern resource = new ResourcePattern(type, f[4], PatternType.LITERAL);
        List<Action> actions = new ArrayList<>();
        actions.add(new Action(operation, resource, 1, false, false));
        return authorizer.authorize(asker, actions).get(0) == AuthorizationResult.ALLOWED;
    }

    record Asker(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
        public String listenerName() {
            return "PLAINTEXT";
        }

        public SecurityProtocol securityProtocol() {
            return SecurityProtocol.PLAINTEXT;
        }

        public int requestType() {
            return 0;
        }

        public int requestVersion() {
            return 0;
        }

        public String clientId() {
            return "";
        }

        public int correlationId() {
            return 0;
        }
    }
}
