/**
 * The reference model of fetch sessions: at each response, it evaluates every partition of the session against its
 * replica, and reports those that the ready list has missed.
 */

import type { FetchPartition } from '#engine/broker/fetch-partition.ts';
import type { FetchCall, FetchPort } from '#engine/broker/ports.ts';
import type { FetchReader } from '#engine/protocol/fetch-reader.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { evaluateEntry } from '#engine/replica/reading/evaluate-entry.ts';
import { fetchEntry, fetchEntryWords } from '#engine/replica/reading/fetch-entry.ts';
import { descriptorWord } from '#engine/ring/layout.ts';
import { readEntry, writeEntry } from '#engine/shard/fetch/fetch-part.ts';
import type { Subscription } from '#engine/shard/fetch/subscriptions.ts';
import type { Shard } from '#engine/shard/shard.ts';
import { kind } from '#engine/threads/kinds.ts';
import type { DescriptorHandler, Mesh } from '#engine/threads/mesh.ts';
import { privateField } from './private-field.ts';
import { TailCheck } from './tail-check.ts';

const compared = [
  'errorCode',
  'highWatermark',
  'lastStableOffset',
  'logStartOffset',
  'divergingEpoch',
  'preferredReplica',
] as const;
const words = new Int32Array(fetchEntryWords);
const meshOf = (shard: Shard): Mesh => privateField(shard, 'mesh');

/** Checks the shards of one node, including their reads from memory. */
export class FullScan {
  /** The number of partitions checked that a response had treated as idle. */
  comparedCount = 0;
  readonly tails: TailCheck;
  private readonly failed: (error: Error) => void;
  private readonly checksTails: boolean;
  /** A restarted shard replaces its predecessor. */
  private readonly shards: Shard[] = [];
  /** Wake-ups that are on their way between shards. */
  private readonly inFlight = new Map<string, number>();

  /** `checksTails` is false if files may vanish under a running shard, which still serves their ends from memory. */
  constructor(failed: (error: Error) => void, checksTails = true) {
    this.failed = failed;
    this.checksTails = checksTails;
    this.tails = new TailCheck(failed);
  }

  add(shard: Shard): Shard {
    const mesh = meshOf(shard);
    const fetch = privateField<FetchPort>(shard, 'fetch');
    this.shards[mesh.self] = shard;
    if (this.checksTails) this.tails.add(shard);
    const sendSmall = mesh.sendSmall.bind(mesh);
    mesh.sendSmall = (link, what, first, second, third) => {
      if (what === kind.fetchReady) this.countInFlight(`${link.thread}/${link.epoch}/${first}/${second}`, 1);
      sendSmall(link, what, first, second, third);
    };
    const onReady = privateField<DescriptorHandler[]>(mesh, 'handlers')[kind.fetchReady];
    mesh.handle(kind.fetchReady, (link, ring, position) => {
      const at = position + descriptorWord.argument;
      this.countInFlight(`${mesh.self}/${link.epoch}/${ring[at]}/${ring[at + 1]}`, -1);
      onReady(link, ring, position);
    });
    const start = fetch.start.bind(fetch);
    fetch.start = (call, resume) => {
      const done = (): void => {
        this.scan(shard, call);
        call.done();
      };
      return start({ ...call, done }, resume);
    };
    return shard;
  }

  private countInFlight(key: string, change: number): void {
    this.inFlight.set(key, (this.inFlight.get(key) ?? 0) + change);
  }

  private scan(shard: Shard, { session, reader }: FetchCall): void {
    const ready = new Set(session.ready());
    for (const cached of session.partitions) {
      let miss: string | undefined;
      if (!ready.has(cached) && (cached.needsVisit || cached.mustBeSent)) miss = 'is not on the ready list';
      else if (
        !cached.needsVisit &&
        !this.isAboutToWake(meshOf(shard), (session.subscription as Subscription).id, cached)
      ) {
        miss = this.missIn(this.shards[cached.shard].replicas.table.peek(cached.row), cached, reader);
      }
      const name = `${cached.topic}-${cached.partition} of reader ${reader.replicaId}`;
      if (miss !== undefined) this.failed(new Error(`a fetch has missed a ready partition: ${name} ${miss}`));
    }
  }

  private isAboutToWake(mesh: Mesh, subscription: number, { shard, watchId }: FetchPartition): boolean {
    if (shard === mesh.self) return false;
    const { epoch } = mesh.link(shard);
    const isReplaced = meshOf(this.shards[shard]).link(mesh.self).epoch !== epoch;
    return isReplaced || this.inFlight.get(`${mesh.self}/${epoch}/${subscription}/${watchId}`)! > 0;
  }

  private missIn(partition: Partition | undefined, cached: FetchPartition, reader: FetchReader): string | undefined {
    if (partition?.isOnline !== true) return 'has no open replica';
    // A change is announced only when its disk operation completes, and a disk failure only at the next tick.
    if (!partition.isQuiescent || !partition.log.lifecycle.isExportable || !partition.disk!.isOnline())
      return undefined;
    this.comparedCount += 1;
    const fresh = {} as FetchPartition;
    writeEntry(words, 0, cached);
    evaluateEntry(words, 0, partition, reader);
    readEntry(words, 0, fresh);
    if (words[fetchEntry.readable] > 0) return 'has records';
    const field = compared.find((name) => fresh[name] !== cached[name]);
    if (field !== undefined) return `has ${field} ${fresh[field]}, not ${cached[field]}`;
    if (reader.replicaId < 0) return undefined;
    const follower = partition.leadership?.stateOf(reader.replicaId);
    if (follower?.endOffset !== cached.fetchOffset) return 'has a position that the leader does not know';
    if (follower.logStartOffset !== cached.followerLogStartOffset)
      return 'has a log start that the leader does not know';
    return partition.leadership!.maximalIsr.includes(reader.replicaId) ? undefined : 'does not ask to join the ISR';
  }
}
