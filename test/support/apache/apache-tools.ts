/** Runs Apache Kafka's command-line tools in one shared JVM, because JVM startup takes longer than most tools. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { killOnExit } from '../nodes/run-command.ts';
import { waitTimeoutMs } from '../nodes/until.ts';
import { apacheKafkaClasspath, javaFlags } from './apache-kafka.ts';
import { javaProgram } from './java-program.ts';

export interface ToolResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ToolOptions {
  readonly input?: string;
  readonly timeoutMs?: number;
}

/** Main classes of the tools. */
export const tool = {
  acls: 'org.apache.kafka.tools.AclCommand',
  brokerApiVersions: 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  clientMetrics: 'org.apache.kafka.tools.ClientMetricsCommand',
  cluster: 'org.apache.kafka.tools.ClusterTool',
  configs: 'org.apache.kafka.tools.ConfigCommand',
  consoleConsumer: 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  consoleShareConsumer: 'org.apache.kafka.tools.consumer.ConsoleShareConsumer',
  consumerGroups: 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  consumerPerfTest: 'org.apache.kafka.tools.ConsumerPerformance',
  consoleProducer: 'org.apache.kafka.tools.ConsoleProducer',
  delegationTokens: 'org.apache.kafka.tools.DelegationTokenCommand',
  deleteRecords: 'org.apache.kafka.tools.DeleteRecordsCommand',
  dumpLogSegments: 'org.apache.kafka.tools.DumpLogSegments',
  e2eLatency: 'org.apache.kafka.tools.EndToEndLatency',
  features: 'org.apache.kafka.tools.FeatureCommand',
  groups: 'org.apache.kafka.tools.GroupsCommand',
  leaderElection: 'org.apache.kafka.tools.LeaderElectionCommand',
  reassignPartitions: 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  getOffsets: 'org.apache.kafka.tools.GetOffsetShell',
  logDirs: 'org.apache.kafka.tools.LogDirsCommand',
  shareConsumerPerfTest: 'org.apache.kafka.tools.ShareConsumerPerformance',
  shareGroups: 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  metadataQuorum: 'org.apache.kafka.tools.MetadataQuorumCommand',
  producerPerfTest: 'org.apache.kafka.tools.ProducerPerformance',
  streamsGroups: 'org.apache.kafka.tools.streams.StreamsGroupCommand',
  topics: 'org.apache.kafka.tools.TopicCommand',
  verifiableProducer: 'org.apache.kafka.tools.VerifiableProducer',
  verifiableConsumer: 'org.apache.kafka.tools.VerifiableConsumer',
  transactions: 'org.apache.kafka.tools.TransactionsCommand',
} as const;

/**
 * By default, the console producer times requests out after 1.5 s and retries only three times within a second. It then
 * drops the records but still exits successfully.
 */
export const retryingProducer = ['--request-timeout-ms', '60000', '--message-send-max-retries', '1000000'] as const;

interface Call {
  resolve(result: ToolResult): void;
  reject(error: Error): void;
  readonly what: string;
  readonly timer: NodeJS.Timeout;
}

/** Starts the JVM on the first call. Calls run one at a time, in order. */
export class ApacheTools {
  #child: ChildProcessWithoutNullStreams | null = null;
  #calls: Call[] = [];
  #log = '';

  run(mainClass: string, args: readonly string[], options: ToolOptions = {}): Promise<ToolResult> {
    const child = (this.#child ??= this.#start());
    const what = `${mainClass} ${args.join(' ')}`;
    return new Promise((resolve, reject) => {
      const timeoutMs = options.timeoutMs ?? 2 * waitTimeoutMs;
      const timer = setTimeout(() => {
        this.#fail(new Error(`${what}: no end within ${timeoutMs} ms\n${this.#log}`));
        this.close();
      }, timeoutMs);
      this.#calls.push({ resolve, reject, what, timer });
      const retryOptions = mainClass === tool.consoleProducer ? retryingProducer : [];
      child.stdin.write(`${[mainClass, options.input ?? '', ...args, ...retryOptions].map(wordOf).join(' ')}\n`);
    });
  }

  /** Like `run`, but throws on a nonzero exit status, and returns the standard output. */
  async output(mainClass: string, args: readonly string[], options: ToolOptions = {}): Promise<string> {
    const { code, stdout, stderr } = await this.run(mainClass, args, options);
    if (code !== 0)
      throw new Error(`${mainClass} ${args.join(' ')}: status ${code}\n${stdout}\n${stderr}\n${this.#log}`);
    return stdout;
  }

  /** The warnings and errors that the tools have logged so far. */
  get log(): string {
    return this.#log;
  }

  close(): void {
    this.#child?.kill('SIGKILL');
    this.#child = null;
  }

  #start(): ChildProcessWithoutNullStreams {
    const path = apacheKafkaClasspath();
    if (path === null) throw new Error('Apache Kafka is not at hand');
    const source = join(import.meta.dirname, 'java', 'ToolRunner.java');
    const flags = [...javaFlags(), '--add-opens=java.base/java.lang=ALL-UNNAMED'];
    const child = spawn('java', [...flags, ...javaProgram(source, path)]);
    killOnExit(child);
    child.stderr.on('data', (chunk: Buffer) => {
      this.#log = (this.#log + chunk.toString()).slice(-100_000);
    });
    createInterface({ input: child.stdout }).on('line', (line) => this.#respond(line));
    child.once('error', (error) => this.#fail(error));
    child.once('close', () => {
      if (this.#child === child) this.#child = null;
      this.#fail(new Error(`the Java virtual machine ended\n${this.#log}`));
    });
    return child;
  }

  #respond(line: string): void {
    const call = this.#calls.shift();
    if (call === undefined) throw new Error(`a response to no call: ${line}`);
    clearTimeout(call.timer);
    const [code, stdout, stderr] = line.split(' ');
    call.resolve({ code: Number(code), stdout: textOf(stdout), stderr: textOf(stderr) });
  }

  #fail(error: Error): void {
    const calls = this.#calls;
    this.#calls = [];
    for (const call of calls) {
      clearTimeout(call.timer);
      call.reject(new Error(`${call.what}: ${error.message}`));
    }
  }
}

function wordOf(text: string): string {
  return `.${Buffer.from(text).toString('base64')}`;
}

function textOf(word: string): string {
  return Buffer.from(word.slice(1), 'base64').toString();
}
