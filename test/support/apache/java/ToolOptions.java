import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import javassist.ClassPool;
import javassist.CtClass;
import joptsimple.OptionDescriptor;
import joptsimple.OptionParser;
import net.sourceforge.argparse4j.inf.ArgumentAction;

/**
 * Prints the options of the tools whose main classes are named. A line has the class, the parser, the subcommand, the
 * number of values (none, optional, one or many), and the option's names. Each tool stops when it begins to parse.
 */
public final class ToolOptions {
    private static CompletableFuture<Object> parser;

    public static void main(String[] classes) throws Exception {
        intercept("joptsimple.OptionParser", "parse", joptsimple.OptionException.class);
        intercept("net.sourceforge.argparse4j.internal.ArgumentParserImpl", "parseArgs",
            Class.forName("net.sourceforge.argparse4j.internal.TerminalWidth"));
        for (String name : classes) {
            CompletableFuture<Object> own = new CompletableFuture<>();
            parser = own;
            Thread thread = new Thread(() -> {
                try {
                    Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) new String[] {"--bootstrap-server", "unused"});
                    own.completeExceptionally(new IllegalStateException(name + " has used no parser"));
                } catch (Throwable thrown) {
                    own.completeExceptionally(thrown);
                }
            });
            thread.setDaemon(true);
            thread.start();
            if (own.get() instanceof OptionParser jopt) printJopt(name, jopt);
            else printArgparse(name, "", own.get());
        }
    }

    public static void parsing(Object found) {
        parser.complete(found);
        while (true) LockSupport.park();
    }

    private static void intercept(String name, String method, Class<?> neighbor) throws Exception {
        CtClass type = ClassPool.getDefault().get(name);
        for (var each : type.getDeclaredMethods(method)) each.insertBefore("ToolOptions.parsing(this);");
        type.toClass(neighbor);
    }

    private static void printJopt(String tool, OptionParser parser) {
        parser.recognizedOptions().values().stream().distinct().forEach(spec -> {
            OptionDescriptor option = (OptionDescriptor) spec;
            if (option.representsNonOptions()) return;
            String values = option.requiresArgument() ? "one" : option.acceptsArguments() ? "optional" : "none";
            System.out.println(String.join("\t", tool, "jopt", "", values, "--" + String.join("\t--", option.options())));
        });
    }

    private static void printArgparse(String tool, String command, Object parser) throws Exception {
        for (Object argument : (Collection<?>) field(parser, "optargs_")) {
            int min = (int) field(argument, "minNumArg_");
            int max = (int) field(argument, "maxNumArg_");
            boolean isFlag = !((ArgumentAction) field(argument, "action_")).consumeArgument();
            String values = isFlag ? "none" : max > 1 ? "many" : min == 0 ? "optional" : "one";
            String names = String.join("\t", (String[]) field(argument, "flags_"));
            System.out.println(String.join("\t", tool, "argparse", command, values, names));
        }
        for (var each : ((Map<?, ?>) field(field(parser, "subparsers_"), "parsers_")).entrySet())
            printArgparse(tool, (String) each.getKey(), field(each.getValue(), "parser_"));
    }

    private static Object field(Object object, String name) throws Exception {
        Field field = object.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(object);
    }
}
