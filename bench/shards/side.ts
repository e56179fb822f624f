/** The running broker of a column. */

import { pause } from '#features/common/pause.ts';
import { startBroker } from '../brokers.ts';
import type { Topic } from '../load/topic.ts';
import { createTopic, deleteTopic } from '../load/topics.ts';
import { untilGone } from '../load-rounds.ts';
import type { Options } from '../options.ts';
import type { Column } from './columns.ts';

export interface Side {
  readonly column: Column;
  readonly port: number;
  readonly pid: number;
  /** Takes the broker off the CPUs, so that it cannot disturb the one that is measured. */
  suspend(): void;
  resume(): Promise<void>;
  /** Deletes a topic and, if the log directory is known, waits until its files are gone. */
  deleteTopic(topic: Topic): Promise<void>;
  stop(): Promise<void>;
}

/** A broker that was suspended must not be fenced by its own controller. */
const longSession = { 'broker.session.timeout.ms': String(24 * 3600 * 1000) };

/** The timers that came due during a suspension run in this time, before anything is measured. */
const catchUpMs = 200;

export async function startSide(column: Column, options: Options): Promise<Side> {
  const properties = { ...longSession, ...column.properties };
  const { target, files } = await startBroker(column.name, options, properties, { checkout: column.checkout });
  const signal = (name: NodeJS.Signals): void => {
    try {
      process.kill(target.pid, name);
    } catch (error) {
      // A broker that has died fails the next load, which reports it.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  };
  return {
    column,
    port: target.port,
    pid: target.pid,
    suspend: () => signal('SIGSTOP'),
    async resume() {
      signal('SIGCONT');
      await pause(catchUpMs);
    },
    async deleteTopic(topic) {
      await deleteTopic(target.port, topic);
      await untilGone(files.data, topic.name);
    },
    async stop() {
      signal('SIGCONT');
      await target.stop();
    },
  };
}

/** A broker that the user has started on the loopback interface. It is never signalled. */
export function externalSide(port: number, pid: number): Side {
  return {
    column: { label: 'external', name: 'ours', properties: {} },
    port,
    pid,
    suspend() {},
    async resume() {},
    deleteTopic: (topic) => deleteTopic(port, topic),
    async stop() {},
  };
}

let topicsCreated = 0;

/** Each name is used only once, because deleting a topic may take a moment. */
function createFreshTopic(side: Side, partitions: number): Promise<Topic> {
  return createTopic(side.port, `bench${process.pid}-${topicsCreated++}`, partitions);
}

export async function withTopic<T>(side: Side, partitions: number, use: (topic: Topic) => Promise<T>): Promise<T> {
  const topic = await createFreshTopic(side, partitions);
  try {
    return await use(topic);
  } finally {
    await side.deleteTopic(topic);
  }
}
