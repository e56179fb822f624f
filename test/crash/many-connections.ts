/**
 * A load client that runs in its own process. It opens `idle` connections that identify themselves and then stay
 * silent. After a line on standard input, it opens `busy` connections that produce one record at a time for a while. It
 * prints one line of JSON per step.
 *
 *     node many-connections.ts PORT IDLE BUSY SECONDS TOPIC PARTITIONS
 */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { produce } from '../support/clients/calls.ts';
import { batchOf } from '../support/clients/messages.ts';
import { TestConnection } from '../support/clients/test-connection.ts';

export interface BusyReport {
  /** Records that were acknowledged, by connection: their values are `connection/0`, `connection/1` and so on. */
  readonly acknowledged: readonly number[];
  /** Errors and lost connections. */
  readonly failures: readonly string[];
  /** The number of idle connections that were still served at the end. */
  readonly stillServed: number;
}

const atOnce = 100;
const aboutUs = { clientSoftwareName: 'many', clientSoftwareVersion: '1' };

/** Opens and identifies a hundred connections at a time, so that the listen backlog does not overflow. */
async function open(port: number, count: number): Promise<TestConnection[]> {
  const clients: TestConnection[] = [];
  while (clients.length < count) {
    const length = Math.min(atOnce, count - clients.length);
    const some = await Promise.all(Array.from({ length }, () => TestConnection.connect(port)));
    await Promise.all(some.map((client) => client.call(18, 3, aboutUs)));
    clients.push(...some);
  }
  return clients;
}

async function produceUntil(client: TestConnection, connection: number, endMs: number): Promise<number> {
  let count = 0;
  // Even the slowest connection sends at least one record.
  for (; count === 0 || performance.now() < endMs; count++) {
    const records = batchOf([Buffer.from(`${connection}/${count}`)]);
    const response = await produce(client, [{ topic, partition: connection % partitions, records }]);
    const { errorCode } = response.responses[0]!.partitionResponses[0]!;
    if (errorCode !== 0) throw new Error(`error ${errorCode} for ${connection}/${count}`);
  }
  return count;
}

async function stillServed(clients: readonly TestConnection[]): Promise<number> {
  const responses = await Promise.allSettled(clients.map((client) => client.call(18, 3, aboutUs)));
  return responses.filter(({ status }) => status === 'fulfilled').length;
}

async function runBusy(idle: readonly TestConnection[], busy: readonly TestConnection[]): Promise<BusyReport> {
  const endMs = performance.now() + seconds * 1000;
  const outcomes = await Promise.allSettled(busy.map((client, index) => produceUntil(client, index, endMs)));
  return {
    acknowledged: outcomes.map((outcome) => (outcome.status === 'fulfilled' ? outcome.value : 0)),
    failures: outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [String(outcome.reason)] : [])),
    stillServed: await stillServed(idle),
  };
}

const [port, idleCount, busyCount, seconds] = process.argv.slice(2, 6).map(Number) as [number, number, number, number];
const topic = process.argv[6]!;
const partitions = Number(process.argv[7]);
const printLine = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`);

const idle = await open(port, idleCount);
printLine({ idle: idle.length });
await once(createInterface({ input: process.stdin }), 'line');
const busy = await open(port, busyCount);
printLine(await runBusy(idle, busy));
process.exit(0);
