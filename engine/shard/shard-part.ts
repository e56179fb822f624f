import type { PartitionRow } from '../base/brands.ts';
import type { ShardDelta } from '../metadata/delta.ts';
import type { GaugeName } from '../metrics/cell-layout.ts';

/** The events in the life of a shard. None of them is on the path of a request or a turn. */
interface ShardEvents {
  /** The location of every log is known. */
  logsFound(): void;
  /** Runs periodic work, about once a second. */
  tick(): void;
  /** The wall clock has jumped ahead. A tick follows. */
  clockAdvanced(): void;
  /** Current values, which are recorded with each pulse. */
  gauges(): Partial<Record<GaugeName, number>>;
  /** A broker or topic config has changed. */
  configChanged(): void;
  /** The replica has become the leader, or has a new leader epoch. */
  lead(row: PartitionRow): void;
  /** The replica is about to become a follower, or to be removed. */
  drop(row: PartitionRow): void;
  /** All rows of a delta are applied. Partitions on any broker may have new leaders. */
  leadersChanged(): void;
  topicsDeleted(topics: ShardDelta['removedTopics']): void;
  /** Everything in the delta is in force. */
  applied(delta: ShardDelta): void;
  /** The shard is shutting down. Its logs are closed after all parts. */
  close(): void;
}

/** A part of a shard, as the events that it handles. */
export type ShardPart = Readonly<Partial<ShardEvents>>;

/** The handlers of each event, in the order of the parts. */
export type ShardHandlers = { readonly [Event in keyof ShardEvents]: readonly ShardEvents[Event][] };

/** Sorts the handlers by event once, because `lead` and `drop` run for every partition of a delta. */
export function handlersOf(parts: readonly ShardPart[]): ShardHandlers {
  const of = <Event extends keyof ShardEvents>(event: Event) =>
    parts.map((part) => part[event]).filter((handler) => handler !== undefined);
  return {
    logsFound: of('logsFound'),
    tick: of('tick'),
    clockAdvanced: of('clockAdvanced'),
    gauges: of('gauges'),
    configChanged: of('configChanged'),
    lead: of('lead'),
    drop: of('drop'),
    leadersChanged: of('leadersChanged'),
    topicsDeleted: of('topicsDeleted'),
    applied: of('applied'),
    close: of('close'),
  };
}
