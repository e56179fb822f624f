/** Measures how authenticating clients and unfinished handshakes affect a node and its producers. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { TlsClient } from '#engine/io/net/tls-client.ts';
import { ownAuthentication } from '#test/support/nodes/sasl-properties.ts';
import { TestCertificates } from '#test/support/nodes/test-certificates.ts';
import { generatorRound } from '../generator.ts';
import { cpuSeconds, residentMb } from '../harness/cluster/process-stats.ts';
import { Histogram } from '../harness/load/histogram.ts';
import type { Options } from '../options.ts';
import { startOurs } from '../peer/ours.ts';
import type { Measured } from '../report.ts';
import { authenticateAtRate, openStalledConnections } from './load.ts';
import { writeSecureFiles } from './node-files.ts';

const seconds = 15;
const authenticationsPerSecond = 300;
const unfinishedPerSecond = 5000;
const producer = { recordBytes: 100, partitions: 6, producers: 1, consumers: 1, rate: 200 };
const user = { username: 'bench', password: 'bench-secret' };

export async function measureAuthentication(options: Options): Promise<Measured> {
  const certificates = new TestCertificates();
  const files = await writeSecureFiles(options, certificates, 'SASL_SSL');
  const { port, securePort } = files;
  const holds = join(files.directory, 'holds');
  const preload = resolve(import.meta.dirname, 'holds.ts');
  const env = { MILLRACE_BENCH_HOLDS: holds, NODE_OPTIONS: `--import ${preload}` };
  const target = await startOurs(files, undefined, env);
  const credential = `SCRAM-SHA-256=[password=${user.password}]`;
  const alter = ['--alter', '--entity-type', 'users', '--entity-name', user.username, '--add-config', credential];
  const command = resolve(import.meta.dirname, '../../bin/kafka-configs.sh');
  execFileSync(command, ['--bootstrap-server', `127.0.0.1:${port}`, ...alter]);
  const figures: Record<string, number> = {};

  /** Runs a step, and records its effect on the node and on a concurrent producer. */
  async function step(name: string, run: () => Promise<unknown>): Promise<void> {
    writeFileSync(holds, '');
    const times = { seconds: seconds - 1, warmUpSeconds: 0.5 };
    const [{ produceLatency }] = await Promise.all([generatorRound([port], producer, true, times), run()]);
    figures[`${name}: producer p99 ms`] = Histogram.of(produceLatency).percentileMs(99);
    figures[`${name}: longest hold ms`] = Math.max(...readFileSync(holds, 'utf8').split('\n').map(Number));
  }

  await generatorRound([port], producer, true, { seconds: 5, warmUpSeconds: 0 });
  await step('idle', () => sleep(seconds * 1000));
  const tls = new TlsClient(certificates.material(null));
  const cpuBefore = cpuSeconds(target.pid);
  await step('log-ins', async () => {
    const reached = await authenticateAtRate(
      securePort,
      tls,
      ownAuthentication('SCRAM-SHA-256', user),
      authenticationsPerSecond,
      seconds,
    );
    figures['log-ins/s'] = reached;
    figures['CPU ms a log-in'] = ((cpuSeconds(target.pid) - cpuBefore) * 1000) / (reached * seconds);
  });
  const residentBefore = residentMb(target.pid).now;
  const during: number[] = [];
  const sampling = setInterval(() => during.push(residentMb(target.pid).now), 250);
  await step('unfinished', async () => {
    figures['unfinished/s'] = await openStalledConnections(securePort, unfinishedPerSecond, seconds);
  });
  clearInterval(sampling);
  figures['unfinished: memory added MB'] = Math.max(...during) - residentBefore;
  await target.stop();
  return { rounds: [{ target: 'ours', figures }], details: {} };
}
