/** A client that keeps writing to six partitions while very many others are created, moved or recovered. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { batchOf } from '../load/batches.ts';
import type { SteadyTask } from './steady-worker.ts';

export const steadyPartitions = 6;
export const steadyTopic = 'steady';
const everyMs = 5;
/** The first requests open connections and logs, so they do not count. */
const startMs = 500;

export interface Waits {
  readonly p99Ms: number;
  readonly maxMs: number;
}

export class SteadyClient {
  private readonly worker: Worker;

  private constructor(worker: Worker) {
    this.worker = worker;
  }

  /** `led`: partitions of the topic, each with the port of its leader. */
  static async start(led: readonly { readonly index: number; readonly port: number }[]): Promise<SteadyClient> {
    const { bytes } = await batchOf({ recordBytes: 100, records: 1 }, 0);
    const requests = led.map(({ index, port }) => {
      const topicData = [{ name: steadyTopic, partitionData: [{ index, records: bytes }] }];
      return { port, body: { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData } };
    });
    const task: SteadyTask = { requests, everyMs };
    const worker = new Worker(new URL('./steady-worker.ts', import.meta.url), { workerData: task });
    await once(worker, 'message');
    const client = new SteadyClient(worker);
    await sleep(startMs);
    await client.take();
    return client;
  }

  /** The waiting times of the requests since the last call. */
  take(): Promise<Waits> {
    return this.ask('take');
  }

  end(): Promise<Waits> {
    return this.ask('end');
  }

  /** Stops the client, whatever state the node is in. */
  drop(): void {
    this.worker.terminate();
  }

  private async ask(message: 'take' | 'end'): Promise<Waits> {
    this.worker.postMessage(message);
    const [response] = (await once(this.worker, 'message')) as [{ waitsMs: number[]; failure: string | null }];
    if (response.failure !== null) throw new Error(`the steady client failed: ${response.failure}`);
    const waitsMs = response.waitsMs.sort((a, b) => a - b);
    return { p99Ms: waitsMs[Math.floor(waitsMs.length * 0.99)] ?? 0, maxMs: waitsMs.at(-1) ?? 0 };
  }
}
