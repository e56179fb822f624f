/**
 * A thread that produces a record at a time to a few partitions in turn, at a fixed rate. Each request counts from the
 * moment when it was due, so that one long wait shows in all requests that it delays.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { ProduceResponse } from '../../engine/protocol/generated/produce-response.js';
import { WireClient } from '../load/wire-client.ts';

export interface SteadyTask {
  /** For each partition, the port of its leader and the complete request. */
  readonly requests: readonly { readonly port: number; readonly body: object }[];
  readonly everyMs: number;
}

const produce = { key: 0, version: 11 };
const { requests, everyMs } = workerData as SteadyTask;
const clients = new Map<number, WireClient>();
let waitsMs: number[] = [];
let failure: string | null = null;

async function clientOf(port: number): Promise<WireClient> {
  const known = clients.get(port);
  if (known !== undefined) return known;
  const client = await WireClient.connect(port);
  clients.set(port, client);
  return client;
}

async function one(index: number, dueMs: number): Promise<void> {
  const { port, body } = requests[index % requests.length]!;
  const client = await clientOf(port);
  const response = await client.call<ProduceResponse>(produce.key, produce.version, body);
  waitsMs.push(performance.now() - dueMs);
  const code = response.responses[0]?.partitionResponses[0]?.errorCode;
  if (code !== 0) failure ??= `error ${code}`;
}

for (const { port } of requests) await clientOf(port);
const startedAtMs = performance.now();
let sent = 0;
const timer = setInterval(() => {
  const nowMs = performance.now();
  while (startedAtMs + sent * everyMs <= nowMs) {
    const dueMs = startedAtMs + sent * everyMs;
    one(sent, dueMs).catch((error: Error) => {
      failure ??= error.message;
    });
    sent += 1;
  }
}, 1);

parentPort!.on('message', (message: 'take' | 'end') => {
  parentPort!.postMessage({ waitsMs, failure });
  waitsMs = [];
  if (message === 'take') return;
  clearInterval(timer);
  for (const client of clients.values()) client.close();
  parentPort!.close();
});
parentPort!.postMessage('ready');
