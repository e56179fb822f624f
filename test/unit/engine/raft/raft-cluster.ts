import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { zeroUuid } from '#engine/base/brands.ts';
import type { Random } from '#engine/base/random.ts';
import { Raft, type RaftStart } from '#engine/raft/raft.ts';
import {
  type ControlRecord,
  defaultRaftTimings,
  type ElectionState,
  type Obstacle,
  type OffsetAndEpoch,
  type RaftEffect,
  type RaftEvent,
  type RaftRequest,
  type RaftResponse,
  type ReplicatedBatch,
  type Voter,
} from '#engine/raft/types.ts';
import { MemoryLog } from './memory-log.ts';

export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return (t ^ (t >>> 14)) >>> 0;
  };
  return {
    below: (bound) => next() % bound,
    fill: (into) => {
      for (let index = 0; index < into.length; index++) into[index] = next();
    },
  };
}

export interface Batch extends ReplicatedBatch {
  readonly text: string;
}

export function textOf(batch: ReplicatedBatch): string {
  const control = batch.control?.map((record) => record.kind).join('+');
  return `${batch.baseOffset}@${batch.epoch}:${control ?? new TextDecoder().decode(batch.bytes)}`;
}

export interface ClusterOptions {
  readonly seed: number;
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  /** Controllers that are not voters. Spares wait to be added, and joiners add themselves. */
  readonly spares?: readonly number[];
  readonly joiners?: readonly number[];
  readonly replacesVoter?: boolean;
  readonly dynamic?: boolean;
  /** Gives the initial voters' addresses to all nodes, not only to voters. */
  readonly bootstrap?: boolean;
  readonly latencyMs?: () => number;
  readonly note?: (line: string) => void;
}

interface InFlightMessage {
  readonly atMs: number;
  readonly sequence: number;
  readonly deliver: () => void;
}

export function voterOf(id: number, port = 9000 + id): Voter {
  return {
    id,
    directoryId: directoryOf(id),
    endpoints: [{ name: 'CONTROLLER', host: 'host', port }],
    minKraftVersion: 0,
    maxKraftVersion: 1,
  };
}

function allIds({ voters, observers = [], spares = [], joiners = [] }: ClusterOptions): number[] {
  return [...voters, ...observers, ...spares, ...joiners];
}

function directoryOf(id: number): string {
  return `directory-${id}`.padEnd(22, '_');
}

export class Node {
  readonly id: number;
  readonly cluster: Cluster;
  log = new MemoryLog();
  directoryId: string;
  /** The number of disks that the node has had. Only the first was formatted with the initial dynamic voters. */
  disks = 1;
  readonly random: Random;
  state: ElectionState | null = null;
  raft: Raft | null = null;
  autoFlush = true;
  port: number;
  highWatermark = -1;
  obstacle: Obstacle | null = null;
  readonly reusedEpochs: number[] = [];
  reportedLossCount = 0;
  incarnation = 0;
  /** How many of the initial voters the operator has deleted from this node's bootstrap servers. */
  retiredCount = 0;
  #incoming: Uint8Array[] = [];

  constructor(cluster: Cluster, id: number, seed: number) {
    this.cluster = cluster;
    this.id = id;
    this.port = 9000 + id;
    this.directoryId = directoryOf(id);
    this.random = seededRandom(seed * 1000 + id);
  }

  start(stored: Pick<RaftStart, 'committedOffset'> = {}): void {
    const { dynamic, voters, spares = [], joiners = [], bootstrap } = this.cluster.options;
    const initial = this.disks === 1 || !dynamic ? voters.map((id) => voterOf(id)) : [];
    const inLog = this.log
      .all()
      .flatMap((batch) => (batch.control ?? []).map((record, index) => ({ offset: batch.baseOffset + index, record })));
    const records = inLog.flatMap(({ offset, record }) =>
      record.kind === 'voters' ? [{ offset, voters: record.voters }] : [],
    );
    const versions = inLog.flatMap(({ offset, record }) =>
      record.kind === 'kraft-version' ? [{ offset, version: record.version }] : [],
    );
    this.incarnation++;
    this.raft = new Raft({
      options: {
        ...defaultRaftTimings,
        local: { id: this.id, directoryId: this.directoryId },
        endpoints: voterOf(this.id, this.port).endpoints,
        canBeVoter: [...voters, ...spares, ...joiners].includes(this.id),
        autoJoin: joiners.includes(this.id),
        replacesVoter: this.cluster.options.replacesVoter === true,
        bootstrapServers: bootstrap === true ? voters.length - this.retiredCount : 0,
      },
      log: this.log,
      random: this.random,
      state: this.state,
      ...stored,
      // Only the addresses of static voters are known.
      staticVoters: dynamic ? [] : initial.map((voter) => ({ ...voter, directoryId: zeroUuid, maxKraftVersion: 0 })),
      votersInLog: [...(dynamic && this.disks === 1 ? [{ offset: -1, voters: initial }] : []), ...records],
      kraftVersionsInLog: [...(dynamic && this.disks === 1 ? [{ offset: -1, version: 1 }] : []), ...versions],
    });
    this.log.flushed = this.log.end().offset;
    this.highWatermark = -1;
    this.obstacle = null;
    this.step({ type: 'start' });
  }

  crash(): void {
    this.raft = null;
    this.log.truncate(this.log.flushed);
    this.#incoming = [];
  }

  /** Gives the node an empty disk, formatted without initial voters. */
  replaceDisk(): void {
    this.crash();
    this.disks += 1;
    this.directoryId = `disk-${this.disks}-of-${this.id}`.padEnd(22, '_');
    this.log = new MemoryLog();
    this.state = null;
  }

  step(event: RaftEvent): void {
    if (this.raft === null) return;
    const before = this.#describe(this.raft);
    const effects = this.raft.step(event, this.cluster.nowMs);
    const after = this.#describe(this.raft);
    if (before !== after || event.type === 'start') this.cluster.note(`${this.id}: ${after}`);
    for (const effect of effects) this.#perform(effect);
    if (this.autoFlush) this.flush();
  }

  /** Returns nothing if nobody reads the notes, because the text costs more than most steps. */
  #describe(raft: Raft): string {
    return this.cluster.options.note === undefined
      ? ''
      : `${raft.roleName} epoch=${raft.epoch} leader=${raft.leaderId}`;
  }

  flush(): void {
    const { offset } = this.log.end();
    if (this.raft === null || offset <= this.log.flushed) return;
    this.log.flushed = offset;
    this.step({ type: 'flushed', offset });
  }

  append(text: string) {
    if (this.raft?.canAppend !== true) return this.cluster.note(`${this.id}: cannot append`);
    const { offset } = this.log.end();
    const bytes = new TextEncoder().encode(text);
    this.log.append({
      baseOffset: offset,
      lastOffset: offset,
      epoch: this.raft.epoch,
      timestampMs: this.cluster.nowMs,
      control: null,
      bytes,
      crc: crc32(bytes),
    });
    this.cluster.note(`${this.id}: appends ${offset}@${this.raft.epoch}:${text}`);
    this.step({ type: 'appended', endOffset: offset + 1 });
  }

  #perform(effect: RaftEffect): void {
    const { cluster, log } = this;
    switch (effect.type) {
      case 'persist':
        this.state = effect.state;
        return;
      case 'append-control':
        this.#appendControl(effect.epoch, effect.records);
        return;
      case 'append-batches':
        for (const batch of effect.batches) log.append(batch);
        cluster.note(`${this.id}: takes ${effect.batches.map(textOf).join(' ')}`);
        return;
      case 'truncate':
        cluster.note(`${this.id}: truncates from ${log.end().offset} to ${effect.offset}`);
        log.truncate(effect.offset);
        return;
      case 'send':
        cluster.sendRequest(this, effect.correlation, effect.to, effect.request);
        return;
      case 'respond':
        cluster.sendResponse(this, effect.id, this.#filled(effect.response, effect.readFrom));
        return;
      case 'high-watermark':
        this.highWatermark = effect.offset;
        cluster.note(`${this.id}: high watermark ${effect.offset}`);
        cluster.onHighWatermark(this, effect.offset);
        return;
      case 'became-leader':
        cluster.note(`${this.id}: may write from ${effect.epochStart} on, epoch ${effect.epoch}`);
        return;
      case 'snapshot-bytes':
        if (effect.positionBytes === 0) this.#incoming = [];
        this.#incoming.push(effect.bytes);
        return;
      case 'snapshot-complete':
        this.#install(effect.id);
        return;
      case 'voters':
        cluster.note(`${this.id}: voters ${effect.voters.map((v) => `${v.id}:${v.endpoints[0].port}`).join(' ')}`);
        return;
      case 'leader':
        if (effect.leaderId === this.id) cluster.onLeader(this.id, effect.epoch);
        return;
      case 'epoch-reused':
        this.reusedEpochs.push(effect.epoch);
        return;
      case 'records-lost':
        this.reportedLossCount++;
        return;
      case 'obstacle':
        this.obstacle = effect.obstacle;
        return;
      case 'resigned':
        return;
    }
  }

  #appendControl(epoch: number, records: readonly ControlRecord[]): void {
    const baseOffset = this.log.end().offset;
    const lastOffset = baseOffset + records.length - 1;
    // A real batch has a timestamp too, which tells two uses of an epoch apart.
    const bytes = new TextEncoder().encode(`${this.id} at ${this.cluster.nowMs}.`);
    const { nowMs: timestampMs } = this.cluster;
    const batch = { baseOffset, lastOffset, epoch, timestampMs, control: records, bytes, crc: crc32(bytes) };
    this.log.append(batch);
    this.cluster.note(`${this.id}: appends ${textOf(batch)}`);
  }

  #filled(response: RaftResponse, readFrom: number): RaftResponse {
    if (response.kind === 'fetch' && readFrom >= 0) {
      return { ...response, batches: this.log.batches.filter((batch) => batch.lastOffset >= readFrom).slice(0, 3) };
    }
    if (response.kind !== 'fetch-snapshot' || response.error !== 'none') return response;
    const { snapshot } = this.log;
    if (snapshot === null || snapshot.offset !== response.snapshot.offset) {
      return { ...response, error: 'snapshot-not-found' };
    }
    const whole = new TextEncoder().encode(JSON.stringify(snapshot.batches, (_, value) => packed(value)));
    const bytes = whole.slice(response.positionBytes, response.positionBytes + 400);
    return { ...response, sizeBytes: whole.length, bytes };
  }

  #install(id: OffsetAndEpoch): void {
    const whole = Buffer.concat(this.#incoming);
    this.#incoming = [];
    const batches: ReplicatedBatch[] = JSON.parse(whole.toString(), (_, value) => unpacked(value));
    this.log.batches = [];
    this.log.base = id;
    this.log.snapshot = { ...id, batches };
    this.log.flushed = id.offset;
    this.cluster.note(`${this.id}: loads snapshot ${id.offset}-${id.epoch}`);
    const records = batches.flatMap((batch) => batch.control ?? []);
    const voters = records.findLast((record) => record.kind === 'voters');
    const version = records.findLast((record) => record.kind === 'kraft-version');
    this.step({
      type: 'snapshot-installed',
      voters: voters?.voters ?? null,
      kraftVersion: version?.version ?? 0,
    });
  }
}

function packed(value: unknown): unknown {
  return value instanceof Uint8Array ? { text: new TextDecoder().decode(value) } : value;
}

function unpacked(value: unknown): unknown {
  const isPacked = typeof value === 'object' && value !== null && 'text' in value && typeof value.text === 'string';
  return isPacked ? new TextEncoder().encode(String(value.text)) : value;
}

/** Nodes on a partitionable network with one clock. Events are ordered by time, and then by send order. */
export class Cluster {
  readonly options: ClusterOptions;
  readonly nodes = new Map<number, Node>();
  readonly cuts = new Set<string>();
  nowMs = 0;
  showFetches = false;
  readonly onHighWatermark: (node: Node, offset: number) => void;
  readonly onLeader: (id: number, epoch: number) => void;
  #inFlight: InFlightMessage[] = [];
  #sequence = 0;
  #requestId = 1;
  readonly #waiting = new Map<number, { from: number; incarnation: number; correlation: number; kind: string }>();

  constructor(
    options: ClusterOptions,
    onHighWatermark = (_: Node, __: number): void => {},
    onLeader = (_: number, __: number): void => {},
  ) {
    this.options = options;
    this.onHighWatermark = onHighWatermark;
    this.onLeader = onLeader;
    for (const id of allIds(options)) {
      this.nodes.set(id, new Node(this, id, options.seed));
    }
  }

  note(line: string): void {
    this.options.note?.(line);
  }

  node(id: number): Node {
    const node = this.nodes.get(id);
    assert(node !== undefined, `no node ${id}`);
    return node;
  }

  isCut(from: number, to: number): boolean {
    return this.cuts.size > 0 && this.cuts.has(`${from}-${to}`);
  }

  sendRequest(from: Node, correlation: number, to: number, request: RaftRequest): void {
    this.#show(from.id, to, request, undefined);
    const { incarnation } = from;
    this.#scheduleDelivery(() => {
      const node = this.nodes.get(to < -1 ? this.options.voters[-2 - to]! : to);
      if (node !== undefined && this.isCut(from.id, node.id)) return;
      if (node === undefined || node.raft === null) {
        this.#scheduleDelivery(
          () => from.incarnation === incarnation && from.step({ type: 'no-response', correlation }),
        );
        return;
      }
      const id = this.#requestId++;
      this.#waiting.set(id, { from: from.id, incarnation, correlation, kind: request.kind });
      this.received(id, request);
      node.step({ type: 'request', id, request });
    });
  }

  /** Lets a subclass see the request that `sendResponse` answers. */
  received(_id: number, _request: RaftRequest): void {}

  sendResponse(from: Node, id: number, response: RaftResponse): void {
    const asked = this.#waiting.get(id);
    assert(asked !== undefined, `request ${id} gets two responses`);
    this.#waiting.delete(id);
    const respondedBy = asked.kind.endsWith('-voter') ? 'change-voters' : asked.kind;
    assert.equal(respondedBy, response.kind);
    this.#show(from.id, asked.from, undefined, response);
    this.#scheduleDelivery(() => {
      const node = this.node(asked.from);
      if (this.isCut(from.id, asked.from) || node.incarnation !== asked.incarnation) return;
      node.step({ type: 'response', correlation: asked.correlation, response });
    });
  }

  advance(ms: number): void {
    const endMs = this.nowMs + ms;
    for (let turns = 0; ; turns++) {
      assert(turns < 100_000, 'time stands still');
      const flight = this.#inFlight.reduce<InFlightMessage | null>(
        (first, each) =>
          first === null || each.atMs < first.atMs || (each.atMs === first.atMs && each.sequence < first.sequence)
            ? each
            : first,
        null,
      );
      let wakeMs = Number.POSITIVE_INFINITY;
      let sleeper: Node | null = null;
      for (const node of this.nodes.values()) {
        const at = node.raft?.nextDeadlineMs ?? Number.POSITIVE_INFINITY;
        if (at < wakeMs) {
          wakeMs = at;
          sleeper = node;
        }
      }
      const atMs = Math.min(flight?.atMs ?? Number.POSITIVE_INFINITY, wakeMs);
      if (atMs > endMs) break;
      this.nowMs = Math.max(this.nowMs, atMs);
      if (flight !== null && flight.atMs <= wakeMs) {
        this.#inFlight.splice(this.#inFlight.indexOf(flight), 1);
        flight.deliver();
      } else sleeper?.step({ type: 'tick' });
    }
    this.nowMs = endMs;
  }

  /** Runs `deliver` after the network latency. */
  later(deliver: () => void): void {
    this.#scheduleDelivery(deliver);
  }

  #scheduleDelivery(deliver: () => void): void {
    this.#inFlight.push({ atMs: this.nowMs + (this.options.latencyMs?.() ?? 1), sequence: this.#sequence++, deliver });
  }

  #show(from: number, to: number, request: RaftRequest | undefined, response: RaftResponse | undefined): void {
    const kind = request?.kind ?? response?.kind;
    if (this.options.note === undefined || (kind === 'fetch' && !this.showFetches && !isNotableFetch(response))) return;
    this.note(`${from} → ${to} ${request === undefined ? describeResponse(response!) : describeRequest(request)}`);
  }
}

function isNotableFetch(response: RaftResponse | undefined): boolean {
  return response?.kind === 'fetch' && (response.diverging !== null || response.snapshot !== null);
}

function at(position: OffsetAndEpoch): string {
  return `${position.offset}@${position.epoch}`;
}

function describeRequest(request: RaftRequest): string {
  switch (request.kind) {
    case 'vote': {
      const log = at({ offset: request.lastOffset, epoch: request.lastEpoch });
      return `${request.preVote ? 'pre-vote' : 'vote'} epoch=${request.epoch} log=${log}`;
    }
    case 'begin-epoch':
      return `begin-epoch epoch=${request.epoch}`;
    case 'end-epoch':
      return `end-epoch epoch=${request.epoch} preferred=${request.preferred.map((key) => key.id).join(',')}`;
    case 'fetch':
      return `fetch epoch=${request.epoch} log=${at({ offset: request.offset, epoch: request.lastEpoch })}`;
    case 'fetch-snapshot':
      return `fetch-snapshot ${at(request.snapshot)} position=${request.positionBytes}`;
    case 'update-voter':
    case 'add-voter':
    case 'remove-voter':
      return `${request.kind} ${request.voter.id}`;
  }
}

function describeResponse(response: RaftResponse): string {
  const known = `epoch=${response.epoch} leader=${response.leaderId}`;
  const error = response.error === 'none' ? '' : ` ${response.error}`;
  switch (response.kind) {
    case 'vote':
      return `${response.granted ? 'granted' : 'refused'}${error} ${known}`;
    case 'fetch': {
      const diverging = response.diverging === null ? '' : ` diverging at ${at(response.diverging)}`;
      const snapshot = response.snapshot === null ? '' : ` take snapshot ${at(response.snapshot)}`;
      const batches = response.batches.length === 0 ? '' : ` ${response.batches.map(textOf).join(' ')}`;
      return `fetched${error} hw=${response.highWatermark}${diverging}${snapshot}${batches} ${known}`;
    }
    case 'fetch-snapshot':
      return `snapshot${error} ${response.bytes.length} bytes of ${response.sizeBytes}`;
    default:
      return `${response.kind} response${error} ${known}`;
  }
}
