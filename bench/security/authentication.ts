/** What clients that authenticate, and others that never finish, cost a node and its producers. */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { TlsClient } from '../../engine/io/net/tls-client.ts';
import { ownAuthentication } from '../../test/support/nodes/sasl-properties.ts';
import { TrialCertificates } from '../../test/support/nodes/trial-certificates.ts';
import { createTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import { RunMonitor } from '../partitions/monitor.ts';
import { SteadyClient, steadyPartitions, steadyTopic } from '../partitions/steady-client.ts';
import { startOurs } from '../peer/ours.ts';
import type { Measured } from '../report.ts';
import { authenticateOften, neverFinish } from './load.ts';
import { writeSecureFiles } from './node-files.ts';

const seconds = 15;
const authenticationsPerSecond = 300;
const unfinishedPerSecond = 5000;
const user = { username: 'bench', password: 'bench-secret' };

export async function measureAuthentication(options: Options): Promise<Measured> {
  const certificates = new TrialCertificates();
  const files = await writeSecureFiles(options, certificates, 'SASL_SSL');
  const { port, securePort } = files;
  const holds = join(files.directory, 'holds');
  const watch = new RunMonitor();
  watch.node('node', holds);
  const preload = resolve(import.meta.dirname, '../partitions/holds.ts');
  const env = { MILLRACE_BENCH_HOLDS: holds, NODE_OPTIONS: `--import ${preload}` };
  const target = await startOurs(files, undefined, env, (pid) => watch.runs('node', pid));
  const credential = `SCRAM-SHA-256=[password=${user.password}]`;
  const alter = ['--alter', '--entity-type', 'users', '--entity-name', user.username, '--add-config', credential];
  const command = resolve(import.meta.dirname, '../../bin/kafka-configs.sh');
  execFileSync(command, ['--bootstrap-server', `127.0.0.1:${port}`, ...alter]);
  await createTopic(port, steadyTopic, steadyPartitions);
  const steady = await SteadyClient.start(Array.from({ length: steadyPartitions }, (_, index) => ({ index, port })));
  const figures: Record<string, number> = {};

  /** Runs a step, and notes what it does to the node and to the producer beside it. */
  async function step(name: string, run: () => Promise<unknown>): Promise<void> {
    await steady.take();
    watch.step(name);
    await run();
    figures[`${name}: producer p99 ms`] = (await steady.take()).p99Ms;
    figures[`${name}: longest hold ms`] = watch.longestHold();
  }

  await sleep(5000);
  await step('idle', () => sleep(seconds * 1000));
  const tls = new TlsClient(certificates.material(null));
  const cpuBefore = watch.cpuSeconds();
  await step('log-ins', async () => {
    const reached = await authenticateOften(
      securePort,
      tls,
      ownAuthentication('SCRAM-SHA-256', user),
      authenticationsPerSecond,
      seconds,
    );
    figures['log-ins/s'] = reached;
    figures['CPU ms a log-in'] = ((watch.cpuSeconds() - cpuBefore) * 1000) / (reached * seconds);
  });
  const residentBefore = watch.residentMb();
  await step('unfinished', async () => {
    figures['unfinished/s'] = await neverFinish(securePort, unfinishedPerSecond, seconds);
  });
  const { moments, steps } = watch.end();
  const during = moments.filter(({ atMs }) => atMs >= steps.at(-1)!.fromMs).map(({ residentMb }) => residentMb);
  figures['unfinished: memory added MB'] = Math.max(...during) - residentBefore;
  await steady.end();
  await target.stop();
  return { rounds: [{ target: 'ours', figures }], details: {} };
}
