/** The resident task of a shard with fault injection. Test nodes use it instead of workers/shard.ts. */
import { BroadcastChannel, type MessagePort } from 'node:worker_threads';
import { ProduceRouter } from '#engine/shard/produce/produce-router.ts';
import type { ShardCommand, ShardTask } from '#engine/shard/shard-task.ts';
import { Pulse } from '#engine/threads/pulse.ts';
import runShard from '#workers/shard.ts';

/** A fault to inject into a shard. */
export interface Fault {
  readonly shard: number;
  readonly kind: 'throw' | 'heap' | 'block' | 'throwInRequest' | 'load';
  /** The duration of a `block` fault. */
  readonly forMs?: number;
  /** The load and the saturation that the shard reports from now on. */
  readonly load?: number;
}

/** A command that the shard treats as coming from the coordinator. */
export interface InjectedCommand {
  readonly shard: number;
  readonly command: ShardCommand;
}

export const faultChannel = 'millrace-faults';

const { publishUsage } = Pulse.prototype;

export default function faultyShard(task: ShardTask): Promise<void> {
  const channel = new BroadcastChannel(faultChannel);
  channel.onmessage = (message: unknown) => {
    const { data } = message as { data: Fault | InjectedCommand };
    if (data.shard !== task.start.memory.mesh.self) return;
    if ('command' in data) (task.port as MessagePort).emit('message', data.command);
    else injectFault(data);
  };
  channel.unref();
  return runShard(task);
}

function injectFault({ kind, forMs = 0, load = 0 }: Fault): void {
  if (kind === 'throw') {
    setImmediate(() => {
      throw new Error('a fault that a test asked for');
    });
  } else if (kind === 'heap') {
    overflow();
  } else if (kind === 'block') {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
  } else if (kind === 'load') {
    Pulse.prototype.publishUsage = function tellGivenLoad(this: Pulse): void {
      publishUsage.call(this, { load, saturation: load, bytesPerSecond: 0 });
    };
  } else {
    const { start } = ProduceRouter.prototype;
    ProduceRouter.prototype.start = () => {
      ProduceRouter.prototype.start = start;
      throw new Error('a fault in a request that a test asked for');
    };
  }
}

/** Allocates in small steps, because after one large allocation V8 would abort the process instead of the thread. */
function overflow(): void {
  let kept: unknown;
  for (let number = 0; ; number++) kept = { kept, number, text: `${number}` };
}
