/** Runs Apache Kafka's replica verification tool against a three-node Millrace cluster. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { Load } from '../../chaos/load.ts';
import { apacheKafkaClasspath, javaFlags, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { createTopic } from '../../support/clients/calls.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { eventually, waitTimeoutMs } from '../../support/nodes/until.ts';

const topic = 'verified';
const partitions = 3;

/** The tool runs until it is killed, and reports once a second. */
class VerificationTool {
  readonly #child: ChildProcess;
  readonly #lines: string[] = [];

  constructor(t: TestContext, bootstrap: string) {
    const named = ['--broker-list', bootstrap, '--topics-include', topic];
    const main = ['-cp', apacheKafkaClasspath()!, 'org.apache.kafka.tools.ReplicaVerificationTool'];
    const args = [...javaFlags(), ...main, ...named, '--time', '-2', '--report-interval-ms', '1000'];
    this.#child = spawn('java', args, { stdio: ['ignore', 'pipe', 'pipe'] });
    killOnExit(this.#child);
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      createInterface({ input: stream }).on('line', (line) => this.#lines.push(line));
    }
    t.after(async () => {
      const ended = new Promise((resolve) => this.#child.once('close', resolve));
      this.#child.kill('SIGKILL');
      await ended;
    });
  }

  get output(): string {
    return this.#lines.join('\n');
  }

  /** Waits for the next report that satisfies `isWanted`. */
  async report(what: string, isWanted: (lag: number, offset: number) => boolean): Promise<void> {
    const from = this.#lines.length;
    const seen = () =>
      this.#lines.slice(from).some((line) => {
        const found = /max lag is (-?\d+) for partition \S+ at offset (-?\d+) among (\d+) partitions/.exec(line);
        return found !== null && Number(found[3]) === partitions && isWanted(Number(found[1]), Number(found[2]));
      });
    const look = async () => {
      assert.equal(this.#child.exitCode, null, this.output);
      return seen() ? true : undefined;
    };
    await eventually(look, what).catch((error: unknown) => {
      throw new Error(this.output, { cause: error });
    });
  }
}

test('kafka-replica-verification finds replicas equal during writes, and detects a lagging one', async (t) => {
  if (!requireApacheKafka(t)) return;
  const members = [1, 2, 3].map((id) => ({ id, of: 'millrace', roles: 'broker,controller' }) as const);
  const cluster = await TestCluster.start(members, t);
  await createTopic(cluster.portOf(1), topic, partitions, { replicas: 3 });
  const ports = new Map(members.map(({ id }) => [id, cluster.portOf(id)]));
  const load = new Load({ ports, topic, partitions });
  load.begin();
  t.after(() => load.abandon());
  assert.deepEqual(await load.progressed(waitTimeoutMs), []);
  const tool = new VerificationTool(t, cluster.bootstrap());
  await tool.report('hardly any lag', isClose);
  assert.deepEqual(await load.progressed(waitTimeoutMs), []);
  await tool.report('hardly any lag, further on', isClose);
  await cluster.node(3).kill();
  await tool.report('a replica that is behind', (lag) => lag > 10 * inFlight);
  await cluster.node(3).start();
  await tool.report('hardly any lag any more', isClose);
  await load.end();
  await tool.report('no lag', (lag, offset) => lag === 0 && offset > 0);
  assert.doesNotMatch(tool.output, /doesn't match|unmatched checksum/);
  assert.deepEqual(load.findings(await load.readAll(waitTimeoutMs), []), []);
});

/** The tool reads replicas sequentially, so records may arrive between its reads. */
const inFlight = 10;
const isClose = (lag: number, offset: number): boolean => lag <= inFlight && offset > 0;
