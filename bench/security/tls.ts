/** Produces and consumes with kcat over TLS, alternating between Millrace and Apache Kafka. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kcatPath } from '#test/support/clients/kcat.ts';
import { TestCertificates } from '#test/support/nodes/test-certificates.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import { outputOf } from '../load/run-program.ts';
import { createTopic, deleteTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import { formatApache, startApache } from '../peer/apache.ts';
import { startOurs } from '../peer/ours.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { measuredRounds, sidesOf } from '../rounds.ts';
import type { Target } from '../target.ts';
import { writeSecureFiles } from './node-files.ts';

const records = 256 * 1024;
const recordBytes = 1024;
const gb = (records * recordBytes) / 1e9;

interface Node {
  readonly name: 'ours' | 'peer';
  readonly target: Target;
  readonly securePort: number;
}

async function start(name: 'ours' | 'peer', options: Options, certificates: TestCertificates): Promise<Node> {
  const files = await writeSecureFiles(options, certificates, 'SSL');
  if (name === 'peer') formatApache(files);
  return {
    name,
    target: await (name === 'ours' ? startOurs(files) : startApache(files)),
    securePort: files.securePort,
  };
}

export async function measureTls(options: Options, progress: Progress): Promise<Measured> {
  const kcat = kcatPath();
  if (kcat === null) throw new Error('the load comes from kcat, which is not installed');
  const certificates = new TestCertificates();
  const input = join(certificates.directory, 'records');
  writeFileSync(input, `${'x'.repeat(recordBytes - 1)}\n`.repeat(records));
  const nodes = await Promise.all(sidesOf(options).map(({ name }) => start(name, options, certificates)));

  async function step(node: Node, args: readonly string[]): Promise<[seconds: number, cpu: number]> {
    const connection = ['-b', `localhost:${node.securePort}`, '-X', 'security.protocol=SSL'];
    const trusted = ['-X', `ssl.ca.location=${certificates.trustStore}`];
    const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(node.target.pid)];
    await outputOf('/bin/sh', ['-c', 'exec "$0" "$@" > /dev/null', kcat!, ...connection, ...trusted, ...args]);
    return [(performance.now() - startedAt) / 1000, cpuSeconds(node.target.pid) - cpuBefore];
  }

  async function measure(node: Node, round: number): Promise<Figures> {
    const topic = await createTopic(node.target.port, `tls${round + options.firstRounds}`, 1);
    const batches = ['-X', 'batch.size=1000000', '-X', 'linger.ms=20', '-X', 'queue.buffering.max.kbytes=400000'];
    const produced = await step(node, ['-P', '-t', topic.name, '-p', '0', ...batches, '-l', input]);
    const fetched = await step(node, ['-C', '-t', topic.name, '-p', '0', '-o', 'beginning', '-e', '-q']);
    await deleteTopic(node.target.port, topic);
    return {
      'produce MB/s': (gb * 1000) / produced[0],
      'produce CPU s/GB': produced[1] / gb,
      'fetch MB/s': (gb * 1000) / fetched[0],
      'fetch CPU s/GB': fetched[1] / gb,
    };
  }

  try {
    return { ...(await measuredRounds(nodes, options, progress, measure)), details: {} };
  } finally {
    for (const { target } of nodes) await target.stop();
    rmSync(certificates.directory, { recursive: true, force: true });
  }
}
