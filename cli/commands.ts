/**
 * The commands by name, started by `bin/command.js` and the scripts beside it. Each is loaded only when it is named.
 */
import type { Command } from './kit/command.ts';
import { runProcess } from './kit/run-command.ts';

/** Each module exports its command as `run`. */
const commands: Readonly<Record<string, () => Promise<{ readonly run: Command }>>> = {
  cluster: async () => {
    const { run } = await import('./millrace/main.ts');
    return { run: (parameters, streams) => run(['cluster', ...parameters], streams) };
  },
  container: () => import('./millrace/container/main.ts'),
  'kafka-acls': () => import('./kafka/kafka-acls.ts'),
  'kafka-broker-api-versions': () => import('./kafka/kafka-broker-api-versions.ts'),
  'kafka-client-metrics': () => import('./kafka/kafka-client-metrics.ts'),
  'kafka-cluster': () => import('./kafka/kafka-cluster.ts'),
  'kafka-configs': () => import('./kafka/kafka-configs.ts'),
  'kafka-console-consumer': () => import('./kafka/kafka-console-consumer.ts'),
  'kafka-console-producer': () => import('./kafka/kafka-console-producer.ts'),
  'kafka-console-share-consumer': () => import('./kafka/kafka-console-share-consumer.ts'),
  'kafka-consumer-groups': () => import('./kafka/kafka-consumer-groups.ts'),
  'kafka-consumer-perf-test': () => import('./kafka/kafka-consumer-perf-test.ts'),
  'kafka-delegation-tokens': () => import('./kafka/kafka-delegation-tokens.ts'),
  'kafka-delete-records': () => import('./kafka/kafka-delete-records.ts'),
  'kafka-dump-log': () => import('./kafka/kafka-dump-log.ts'),
  'kafka-e2e-latency': () => import('./kafka/kafka-e2e-latency.ts'),
  'kafka-features': () => import('./kafka/kafka-features.ts'),
  'kafka-get-offsets': () => import('./kafka/kafka-get-offsets.ts'),
  'kafka-groups': () => import('./kafka/kafka-groups.ts'),
  'kafka-leader-election': () => import('./kafka/kafka-leader-election.ts'),
  'kafka-log-dirs': () => import('./kafka/kafka-log-dirs.ts'),
  'kafka-metadata-quorum': () => import('./kafka/kafka-metadata-quorum.ts'),
  'kafka-metadata-shell': () => import('./kafka/kafka-metadata-shell.ts'),
  'kafka-producer-perf-test': () => import('./kafka/kafka-producer-perf-test.ts'),
  'kafka-reassign-partitions': () => import('./kafka/kafka-reassign-partitions.ts'),
  'kafka-replica-verification': () => import('./kafka/kafka-replica-verification.ts'),
  'kafka-server-daemon': () => import('./kafka/kafka-server-daemon.ts'),
  'kafka-server-stop': () => import('./kafka/kafka-server-stop.ts'),
  'kafka-share-consumer-perf-test': () => import('./kafka/kafka-share-consumer-perf-test.ts'),
  'kafka-share-groups': () => import('./kafka/kafka-share-groups.ts'),
  'kafka-storage': () => import('./kafka/kafka-storage.ts'),
  'kafka-streams-groups': () => import('./kafka/kafka-streams-groups.ts'),
  'kafka-topics': () => import('./kafka/kafka-topics.ts'),
  'kafka-transactions': () => import('./kafka/kafka-transactions.ts'),
  'kafka-verifiable-consumer': () => import('./kafka/kafka-verifiable-consumer.ts'),
  'kafka-verifiable-producer': () => import('./kafka/kafka-verifiable-producer.ts'),
  millrace: () => import('./millrace/main.ts'),
};

/** Runs the command that the first parameter names. */
export async function runNamed([name = '', ...parameters]: readonly string[]): Promise<void> {
  const load = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (load === undefined) throw new RangeError(`there is no command "${name}"`);
  await runProcess((await load()).run, parameters);
}
