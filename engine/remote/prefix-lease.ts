import { fields, finite, readShape, ShapeError } from '../base/json-shapes.ts';
import { listAll, type ObjectStore, readAll, type StopSignal, StoreError } from '../base/object-store.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { randomUuid } from '../protocol/uuid.ts';
import { SharedPrefix } from './health.ts';
import { graceMs, intervalMs, type TierParts } from './tier-parts.ts';
import { Watchdog } from './watchdog.ts';

/** Below the prefix of the segments. */
const folder = 'millrace-brokers/';
const maxHeartbeatBytes = 1024;
/** The last write of a process may arrive after its successor has started, so one change does not prove that it runs. */
const minChanges = 2;

interface Heartbeat {
  readonly count: number;
  /** The process has ended if the heartbeat stays the same for this long. */
  readonly expiryMs: number;
}

const heartbeatShape = fields<Heartbeat>({ count: finite, expiryMs: finite });

interface Observation extends Heartbeat {
  readonly changedAtMs: number;
  /** Counted since the last process with this node ID appeared. */
  changeCount: number;
}

/** The keys of the heartbeats, by node ID, for the IDs that have several. Throws StoreError. */
export async function duplicateHeartbeats(objects: ObjectStore, prefix: string, signal?: StopSignal) {
  const byNode = new Map<string, string[]>();
  for await (const { key } of listAll(objects, prefix + folder, signal)) {
    const nodeId = /\/(\d+)\.[\w-]{22}$/.exec(key)?.[1];
    if (nodeId !== undefined) byNode.set(nodeId, [...(byNode.get(nodeId) ?? []), key]);
  }
  return new Map([...byNode].filter(([, keys]) => keys.length > 1));
}

/**
 * Decides whether this broker may delete segments. A cluster that is started from copies of another one's disks has the
 * same IDs and catalog, so only the store can tell the two apart. Each process keeps rewriting a heartbeat there, and two
 * changing heartbeats with one node ID prove that two clusters run.
 *
 *     waiting -> held      once no node ID has two unexpired heartbeats
 *     waiting -> refused   once two clusters are proven
 *
 * Both are final, so the later cluster does not begin to delete while the earlier one is down. No clocks are compared.
 */
export class PrefixLease {
  private readonly parts: TierParts;
  private readonly objects: ObjectStore;
  private readonly key: string;
  private state: 'waiting' | 'held' | 'refused' = 'waiting';
  private observed = new Map<string, Observation>();
  private count = 0;
  private renewedAtMs = Number.NEGATIVE_INFINITY;
  private failure: StoreError | null = null;

  constructor(parts: TierParts, objects: ObjectStore) {
    this.parts = parts;
    this.objects = objects;
    this.key = `${parts.store.prefix}${folder}${parts.nodeId}.${randomUuid(parts.random)}`;
  }

  /** Throws StoreError if that is unknown because the store fails. */
  allowsDeletion(): boolean {
    if (this.state === 'waiting' && this.failure !== null) throw this.failure;
    return this.state === 'held';
  }

  /** To be called at least once in each task interval. Calls must not overlap. */
  async renew(): Promise<void> {
    const { clock, health, store } = this.parts;
    if (clock.monotonicMs() - this.renewedAtMs < intervalMs(this.parts) / 2) return;
    this.renewedAtMs = clock.monotonicMs();
    let isShared = false;
    try {
      isShared = await Watchdog.watch(clock, (watchdog) => this.exchange(watchdog));
      this.failure = null;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.failure = error;
    }
    if (isShared || this.state === 'refused') {
      const later = this.state === 'held' ? 'The other one' : 'This broker';
      const text = `two clusters have been running on ${store.objects.address}${store.prefix}`;
      health.failed('delete', new SharedPrefix(`${text}. ${later} started later, and deletes no segments`), 'prefix');
    } else if (this.failure === null) health.succeeded('delete', 'prefix');
  }

  /** Returns whether two clusters run. */
  private async exchange(signal: StopSignal): Promise<boolean> {
    const own: Heartbeat = { count: ++this.count, expiryMs: graceMs(this.parts) };
    await this.objects.put(this.key, utf8(JSON.stringify(own)), signal);
    const duplicates = await duplicateHeartbeats(this.objects, this.parts.store.prefix, signal);
    const observed = new Map<string, Observation>();
    let [isShared, isAmbiguous] = [false, false];
    for (const keys of duplicates.values()) {
      const live: Observation[] = [];
      for (const key of keys) {
        const observation = await this.observe(key, signal);
        if (observation === null) continue;
        observed.set(key, observation);
        live.push(observation);
      }
      if (keys.some((key) => !this.observed.has(key))) for (const each of live) each.changeCount = 0;
      isAmbiguous ||= live.length > 1;
      isShared ||= live.filter(({ changeCount }) => changeCount >= minChanges).length > 1;
    }
    this.observed = observed;
    if (this.state === 'waiting' && isShared) this.state = 'refused';
    if (this.state === 'waiting' && !isAmbiguous) this.state = 'held';
    return isShared;
  }

  /** Null if the heartbeat is gone, or has expired and is now deleted. */
  private async observe(key: string, signal: StopSignal): Promise<Observation | null> {
    const { clock } = this.parts;
    const askedAtMs = clock.monotonicMs();
    const heartbeat = await this.read(key, signal);
    if (heartbeat === null) return null;
    const earlier = this.observed.get(key);
    if (earlier?.count !== heartbeat.count)
      return { ...heartbeat, changedAtMs: clock.monotonicMs(), changeCount: (earlier?.changeCount ?? 0) + 1 };
    if (askedAtMs - earlier.changedAtMs < earlier.expiryMs) return earlier;
    await this.objects.delete(key, signal);
    return null;
  }

  private async read(key: string, signal: StopSignal): Promise<Heartbeat | null> {
    const name = this.objects.address + key;
    try {
      const bytes = await readAll(this.objects.get(key, null, signal), maxHeartbeatBytes, name);
      return readShape(heartbeatShape, JSON.parse(decodeUtf8(bytes, 0, bytes.length)));
    } catch (error) {
      if (error instanceof StoreError && error.reason === 'missing') return null;
      const isDamaged = error instanceof SyntaxError || error instanceof ShapeError;
      throw isDamaged ? new StoreError('damaged', `${name} is not the heartbeat of a broker, so delete it`) : error;
    }
  }
}
