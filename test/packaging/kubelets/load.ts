/**
 * A program for the control host: load.ts NAMESPACE. It produces numbers to the topic `orders`, and watches how many
 * brokers accept connections. For each line of input, it prints a report on the time since the previous one.
 */
import { once } from 'node:events';
import { connect as connectTo } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { apiProxy } from './cluster.ts';

export interface LoadReport {
  /** The numbers are sent in order, from 0 on. */
  sentCount: number;
  acknowledged: number[];
  failures: string[];
  longestWaitMs: number;
  /** Null if the brokers were never counted. */
  fewestBrokers: number | null;
}

const namespace = process.argv[2];
const partitionCount = 6;
const intervalMs = 20;

const emptyReport = (sentCount: number): LoadReport => ({
  sentCount,
  acknowledged: [],
  failures: [],
  longestWaitMs: 0,
  fewestBrokers: null,
});
let report = emptyReport(0);

/** The kernel accepts a connection however busy the broker is. */
async function accepts(host: string): Promise<boolean> {
  const socket = connectTo({ host, port: 9092, signal: AbortSignal.timeout(3000) });
  const isAccepted = await once(socket, 'connect').then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isAccepted;
}

async function countBrokers(): Promise<never> {
  for (; ; await sleep(500)) {
    const response = await fetch(`${apiProxy}/api/v1/namespaces/${namespace}/pods`);
    const { items } = (await response.json()) as { items: { status: { podIP?: string } }[] };
    const count = (await Promise.all(items.flatMap(({ status }) => status.podIP ?? []).map(accepts))).filter(
      Boolean,
    ).length;
    report.fewestBrokers = Math.min(report.fewestBrokers ?? count, count);
  }
}

const client = await connect({ bootstrap: `millrace-bootstrap.${namespace}.svc:9092` });
const producer = client.producer();
await producer.send({ topic: 'orders', value: 'first' });
void countBrokers();
setInterval(() => {
  const [number, sentAtMs] = [report.sentCount++, performance.now()];
  producer.post(
    { topic: 'orders', partition: number % partitionCount, value: String(number) },
    () => {
      report.acknowledged.push(number);
      report.longestWaitMs = Math.max(report.longestWaitMs, Math.round(performance.now() - sentAtMs));
    },
    (error) => report.failures.push(String(error)),
  );
}, intervalMs);
console.log('producing');

for await (const name of createInterface({ input: process.stdin })) {
  // A record that is still waiting belongs to this report. Each partition acknowledges its records in order.
  if (name.startsWith('settled')) {
    const partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
    await Promise.all(partitions.map((partition) => producer.send({ topic: 'orders', partition, value: name })));
  }
  console.log(`${name} ${JSON.stringify(report)}`);
  report = emptyReport(report.sentCount);
}
