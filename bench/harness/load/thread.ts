/** The entry point of a generator thread. It lives for a whole run, so that its code stays compiled. */
import { isDeepStrictEqual } from 'node:util';
import { parentPort } from 'node:worker_threads';
import { codecsOf } from '#client/api.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { PrebuiltBatches } from './batches.ts';
import { ThreadRound, type ThreadTask } from './thread-round.ts';
import type { Workload } from './workload.ts';

let round: ThreadRound;
/** The previous round's batches, which can be reused at any other fixed rate. */
let built: { readonly workload: Workload; readonly batches: PrebuiltBatches } | null = null;

const calls = {
  async prepare(task: ThreadTask): Promise<void> {
    // Otherwise the first fetch would wait for its codecs to load.
    await codecsOf(apiKey.Fetch);
    const workload = { ...task.workload, rate: task.workload.rate === null ? null : 1 };
    if (built === null || !isDeepStrictEqual(built.workload, workload)) {
      built = { workload, batches: await PrebuiltBatches.build(workload) };
    }
    round = new ThreadRound(task, built.batches);
    await round.connect();
  },
  fill: () => round.fill(),
  drained: () => round.drained(),
  produce: () => round.produce(),
  consume: () => round.consume(),
  end: async () => round.end(),
  close: () => round.close(),
};

export type ThreadCalls = typeof calls;

export interface ThreadRequest {
  readonly id: number;
  readonly name: keyof ThreadCalls;
  readonly task?: ThreadTask | undefined;
}

export interface ThreadResponse {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

const port = parentPort!;
port.on('message', ({ id, name, task }: ThreadRequest) => {
  calls[name](task!).then(
    (value) => port.postMessage({ id, value } satisfies ThreadResponse),
    (error: Error) => port.postMessage({ id, error: error.message } satisfies ThreadResponse),
  );
});
