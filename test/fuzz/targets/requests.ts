/**
 * Fuzzes the real connections, dispatch and handlers with every API and version that a listener advertises. Requests
 * are generated from the schemas, mutated or recorded from real clients, and may have corrupt headers and framing. They
 * arrive whole or in fragments, and singly or pipelined.
 */
import assert from 'node:assert/strict';
import { privateApis } from '#engine/broker/private-apis/table.ts';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import type { JoinGroupRequest } from '#engine/protocol/generated/join-group-request.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { resourcesInUse } from '../../support/nodes/embedded-node.ts';
import { pick, pickWeighted, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { FakeClient } from '../../support/worlds/shard-group.ts';
import { mutate, mutateShape } from '../mutate.ts';
import { BatchGenerator } from '../support/batch-generator.ts';
import { FuzzNode } from '../support/fuzz-node.ts';
import { recordedFrames } from '../support/recorded-frames.ts';
import { brokenTexts, type ExtremePercent, RequestGenerator, withMember } from '../support/request-generator.ts';
import { checkErrorCodes, unknownErrorCause } from '../support/responses.ts';
import {
  type DecodedMessage,
  encodeBody,
  type Origin,
  readAndCompare,
  requestOf,
  type ServedApi,
  servedApis,
  withSize,
} from '../support/served-apis.ts';
import { checkSteady } from '../support/steady-topic.ts';
import { type CaseOutcome, FuzzFailure, type FuzzRound, type FuzzTarget, hex } from '../support/target.ts';

type ListenerName = 'broker' | 'controller';

const casesPerCheck = 100;
const maxConcurrent = 9;
const betweenChecksMs = 60_000;
/** Shorter delays are waited out. For longer ones, the client disconnects. */
const longestWaitMs = 5000;

let batches: Promise<BatchGenerator> | undefined;
const serves = new Map<ListenerName, Map<number, ServedApi>>();

export function requestsTarget(listener: ListenerName, weight: number): FuzzTarget {
  return {
    name: `${listener}-requests`,
    weight,
    casesPerRound: 2000,
    begin: async () => {
      batches ??= BatchGenerator.create(1_700_000_000_000);
      const round = new RequestRound(listener, await FuzzNode.create(), await batches);
      await round.start();
      return round;
    },
  };
}

/** A sent frame, with the information needed to check its response. */
interface SentRequest {
  readonly frame: Uint8Array;
  readonly api: ServedApi | undefined;
  readonly version: number;
  readonly correlationId: number;
  /** Undefined if the frame does not decode as a request. */
  readonly read: DecodedMessage | undefined;
}

class RequestRound implements FuzzRound {
  private readonly listenerName: ListenerName;
  private readonly node: FuzzNode;
  private readonly batches: BatchGenerator;
  private apis!: Map<number, ServedApi>;
  /** Recorded frames for the APIs that this listener serves. */
  private recorded!: readonly Uint8Array[];
  private client: FakeClient | undefined;
  private held!: object[];
  private correlationId = 100;
  private cases = 0;

  constructor(listener: ListenerName, node: FuzzNode, maker: BatchGenerator) {
    this.listenerName = listener;
    this.node = node;
    this.batches = maker;
  }

  async start(): Promise<void> {
    const known = serves.get(this.listenerName) ?? (await this.fetchApiVersions());
    serves.set(this.listenerName, known);
    this.apis = known;
    this.recorded = recordedFrames().filter((frame) => known.has(new Reader(frame).int16()));
    await checkSteady(this.node);
    this.held = await this.heldResources();
  }

  async run(random: SeededRandom): Promise<CaseOutcome> {
    if (this.client === undefined || this.client.isDestroyed || random.oneIn(50)) this.reconnect(random);
    const kind = pickWeighted(random, { made: 60, recorded: 12, header: 5, size: 3, rubbish: 2, many: 10, cut: 8 });
    if (kind === 'size') return this.sendWrongSize(random);
    const count = kind === 'many' ? 2 + random.below(maxConcurrent - 1) : 1;
    const sent = Array.from({ length: count }, () => this.frameOf(kind, random));
    const bytes = Buffer.concat(sent.map(({ frame }) => withSize(frame)));
    if (kind === 'cut') await this.sendTruncated(bytes, random);
    else await this.exchange(sent, bytes, random);
    this.cases += 1;
    if (this.cases % casesPerCheck === 0) await this.check();
    return { decoded: sent.every(({ read }) => read !== undefined) };
  }

  async end(): Promise<void> {
    await this.check();
  }

  close(): void {
    this.node.close();
  }

  private frameOf(kind: string, random: SeededRandom): SentRequest {
    if (kind === 'rubbish') {
      const frame = new Uint8Array(random.below(200));
      random.fill(frame);
      return this.sent(frame, 'foreign');
    }
    const isRecorded = kind === 'recorded' || (kind === 'many' && random.oneIn(4));
    const frame = isRecorded ? this.recordedFrame(random) : this.generatedFrame(random);
    if (kind === 'header') return this.sent(headerBroken(frame, random), 'foreign');
    if (random.oneIn(isRecorded ? 2 : 4)) return this.sent(bodyBroken(frame, random), 'foreign');
    const broken = brokenTexts(frame);
    if (broken !== null) return this.sent(broken, 'foreign');
    return this.sent(frame, isRecorded ? 'foreign' : 'made');
  }

  private generatedFrame(random: SeededRandom): Uint8Array {
    const api = pick(random, [...this.apis.values()]);
    // The oldest Produce versions are advertised but not supported.
    const lowest = Math.max(api.minVersion, api.row.schemaMinVersion);
    const version = lowest + random.below(api.maxVersion - lowest + 1);
    const wildness = pick<ExtremePercent>(random, [0, 0, 5, 5, 40]);
    this.node.refreshKnown();
    const maker = new RequestGenerator(this.node.known, this.batches, random, api.requestSchema, version, wildness);
    this.correlationId += 1;
    return requestOf(
      api.row,
      version,
      this.correlationId,
      encodeBody(api.request, maker.make(api.row.name, random.oneIn(8)), version),
    );
  }

  private recordedFrame(random: SeededRandom): Uint8Array {
    const frame = Buffer.from(pick(random, this.recorded));
    this.correlationId += 1;
    frame.writeInt32BE(this.correlationId, 4);
    return frame;
  }

  /** Decodes the frame as the dispatcher should. */
  private sent(frame: Uint8Array, origin: Origin): SentRequest {
    if (frame.length < 8) return { frame, api: undefined, version: -1, correlationId: -1, read: undefined };
    const reader = new Reader(frame);
    const [key, version, correlationId] = [reader.int16(), reader.int16(), reader.int32()];
    const api = this.apis.get(key);
    const isServed = api !== undefined && version >= api.minVersion && version <= api.maxVersion;
    let read: DecodedMessage | undefined;
    if (isServed && api.row.canRead(version)) {
      const bodyStart = bodyStartOf(frame, api, version);
      if (bodyStart >= 0) read = readAndCompare(api.request, frame.subarray(bodyStart), version, origin);
    }
    return { frame, api, version, correlationId, read };
  }

  private reconnect(random: SeededRandom): void {
    if (this.client !== undefined && !this.client.isDestroyed) this.client.close();
    this.client = this.listenerName === 'broker' ? this.node.connect(random.below(2)) : this.node.connectToController();
    this.client.respondsTo();
  }

  /** Returns false if delivery was abandoned because the node stopped reading from the client. */
  private async deliver(client: FakeClient, bytes: Uint8Array, random: SeededRandom): Promise<boolean> {
    const pieceBytes = random.oneIn(3) ? 1 + random.below(64) : bytes.length;
    for (let at = 0; at < bytes.length && !client.isDestroyed; ) {
      // The in-flight requests may be delayed fetches that wait one after another.
      for (let rounds = maxConcurrent; rounds > 0 && client.isPaused && !client.isDestroyed; rounds--) {
        await this.waitOut(() => !client.isPaused || client.isDestroyed);
      }
      if (client.isPaused) {
        client.close();
        return false;
      }
      at += client.sendWhileRead(bytes.subarray(at), pieceBytes);
    }
    return true;
  }

  /** Sends the frames, and expects either their responses in order or a closed connection. */
  private async exchange(sent: readonly SentRequest[], bytes: Uint8Array, random: SeededRandom): Promise<void> {
    const client = this.client!;
    const waiting = sent.filter((one) => !expectsNoResponse(one));
    const responses: Uint8Array[] = [];
    const isDone = (): boolean => {
      responses.push(...client.respondsTo());
      return client.isDestroyed || responses.length >= waiting.length;
    };
    const isDelivered = await this.deliver(client, bytes, random);
    await this.node.settle(isDone);
    for (let rounds = sent.length; rounds > 0 && !isDone(); rounds--) await this.waitOut(isDone);
    const isGivenUp = (!isDelivered || !isDone()) && sent.some(mayWaitLong);
    if (isGivenUp) client.close();
    if (!isDone()) {
      const wants = sent.map(({ frame }) => hex(frame.subarray(0, 4000))).join(' ');
      throw new FuzzFailure(`no response and no end of the connection: ${wants}`);
    }
    for (const [index, response] of responses.entries()) this.checkResponse(waiting[index]!, response);
    const refused = waiting[responses.length];
    // An acks=0 produce from an earlier case may have failed in the meantime.
    const isSilentFailure = this.node.closedFor === 'a produce with acks=0 failed';
    if (refused?.read?.canBeWritten === true && !mayBeRefused(sent) && !isSilentFailure && !isGivenUp) {
      throw new FuzzFailure(
        `closed (${this.node.closedFor}) in place of a response to ${hex(refused.frame.subarray(0, 4000))}`,
      );
    }
  }

  /** Advances the clock so that delayed fetches expire. */
  private async waitOut(isDone: () => boolean): Promise<void> {
    this.node.advance(longestWaitMs);
    await this.node.settle(isDone, 30);
  }

  private checkResponse({ api, version, correlationId, frame, read }: SentRequest, response: Uint8Array): void {
    const what = `the response to ${hex(frame.subarray(0, 4000))}`;
    if (api === undefined) throw new FuzzFailure(`${what}: there is no such api`);
    const reader = new Reader(response);
    if (reader.int32() !== correlationId) throw new FuzzFailure(`${what} has another correlation id`);
    const isTooNew = api.row.key === apiKey.ApiVersions && (version < api.minVersion || version > api.maxVersion);
    const readable = isTooNew ? 0 : version;
    if (api.row.responseHeaderVersion(readable) === 1) reader.skipTags();
    const body = response.subarray(reader.position);
    const cause = unknownErrorCause(api.row.key, read?.message);
    const said = readAndCompare(api.response, body, readable, 'response')?.message;
    checkErrorCodes(said, what, cause);
    if (api.row.key === apiKey.JoinGroup && read?.canBeWritten === true)
      this.rememberMember(read.message as JoinGroupRequest, said as JoinGroupResponse);
  }

  /** Remembers a member that has joined, so that later requests can use its ID. */
  private rememberMember(
    { groupId, groupInstanceId: instanceId }: JoinGroupRequest,
    { memberId, generationId }: JoinGroupResponse,
  ): void {
    if (memberId === '') return;
    const { known } = this.node;
    known.members = withMember(known.members, { groupId, memberId, instanceId, generationId });
  }

  /** Sends a size prefix that is too large, too small or negative. The rest of the stream is then unpredictable. */
  private async sendWrongSize(random: SeededRandom): Promise<CaseOutcome> {
    const frame = this.generatedFrame(random);
    const sizes = [-1, -(2 ** 31), 2 ** 31 - 1, 0, frame.length + 1 + random.below(5000), random.below(frame.length)];
    await this.deliver(this.client!, withSize(frame, pick(random, sizes)), random);
    await this.node.settle(() => this.client!.isDestroyed);
    if (!this.client!.isDestroyed) this.client!.close();
    return { decoded: false };
  }

  /** Disconnects in the middle of a frame, or right after it while responses are still pending. */
  private async sendTruncated(bytes: Uint8Array, random: SeededRandom): Promise<void> {
    const client = this.client!;
    const end = random.oneIn(2) ? bytes.length : random.below(bytes.length);
    client.holdsWrites = random.oneIn(3);
    await this.deliver(client, bytes.subarray(0, end), random);
    const ending = pick(random, ['at once', 'later', 'half-closed']);
    if (ending === 'later') await this.node.settle(() => client.isDestroyed);
    if (ending === 'half-closed' && !client.isDestroyed) client.events.ended();
    await this.node.settle(() => client.isDestroyed, 2);
    if (!client.isDestroyed) client.close();
    await this.node.settle(() => false, 2);
  }

  /** Checks that a new client is served and that nothing has leaked. */
  private async check(): Promise<void> {
    if (this.client !== undefined && !this.client.isDestroyed) this.client.close();
    this.client = undefined;
    await this.advanceTime();
    await this.node.stayRegistered();
    await checkSteady(this.node);
    if (this.listenerName === 'controller') await this.fetchApiVersions();
    assert.deepEqual(await this.heldResources(), this.held);
  }

  /** Lets periodic tasks such as retention run on whatever state the requests have left. */
  private async advanceTime(): Promise<void> {
    const { group } = this.node;
    this.node.advance(betweenChecksMs);
    for (const shard of group.shards) shard.tick();
    await this.node.settle(() => false, 10);
  }

  private async heldResources(): Promise<object[]> {
    const { node } = this;
    const look = (): object[] => resourcesInUse(node.group.shards.map((shard) => shard.stats()));
    for (let tries = 0; ; tries++) {
      await node.settle(() => false, 10);
      const held = look();
      const isQuiet = this.held === undefined || JSON.stringify(held) === JSON.stringify(this.held);
      if (isQuiet || tries === 5)
        return [...held, { requests: node.listener.memory.usedHeapBytes, open: node.listener.size }];
    }
  }

  private async fetchApiVersions(): Promise<Map<number, ServedApi>> {
    const client = this.listenerName === 'broker' ? this.node.connect(0) : this.node.connectToController();
    const row = apiRow(apiKey.ApiVersions)!;
    const request = { clientSoftwareName: 'fuzz', clientSoftwareVersion: '1', includePrivateApis: true };
    client.send(withSize(requestOf(row, 3, 7, encodeBody(await row.loadRequest(), request, 3))));
    const responses: Uint8Array[] = [];
    await this.node.settle(() => responses.push(...client.respondsTo()) > 0, 100);
    client.close();
    if (responses.length !== 1) throw new FuzzFailure('ApiVersions has no response');
    const { decodeApiVersionsResponse } = await import('#engine/protocol/generated/api-versions-response.js');
    return servedApis(decodeApiVersionsResponse(new Reader(responses[0]!, 4), 3) as ApiVersionsResponse);
  }
}

/** Returns -1 if the rest of the header is malformed. */
function bodyStartOf(frame: Uint8Array, api: ServedApi, version: number): number {
  const reader = new Reader(frame, 8);
  try {
    reader.nullableString(false);
    if (api.row.requestHeaderVersion(version) >= 2) reader.skipTags();
    return reader.position;
  } catch {
    return -1;
  }
}

/** A Produce with acks=0 has no response. */
function expectsNoResponse({ api, read }: SentRequest): boolean {
  return api?.row.key === apiKey.Produce && (read?.message as { acks?: number } | undefined)?.acks === 0;
}

/** A malformed request or an error with acks=0 closes the connection, which also drops the requests after it. */
function mayBeRefused(sent: readonly SentRequest[]): boolean {
  return sent.some((one) => one.read?.canBeWritten !== true || expectsNoResponse(one) || hasWrongExtensions(one));
}

/** A forwarded address needs a broker's signature, and the key of a private API needs that API's extension. */
function hasWrongExtensions({ api, read, version }: SentRequest): boolean {
  if ('forwardedAddress' in read!.message) return true;
  return privateApis.some(({ name, matches }) => name === api!.row.name && !matches(read!.message as never, version));
}

/** Whether the request may block for its own timeout or on other group members. Its client then disconnects early. */
function mayWaitLong({ api, read }: SentRequest): boolean {
  const key = api?.row.key;
  if (key === apiKey.JoinGroup || key === apiKey.SyncGroup) return true;
  // Each group waits 30 s for its share coordinator if an earlier request has unregistered the broker.
  if (key === apiKey.DescribeShareGroupOffsets) return true;
  return ((read?.message as { maxWaitMs?: number } | undefined)?.maxWaitMs ?? 0) > longestWaitMs;
}

function headerBroken(frame: Uint8Array, random: SeededRandom): Uint8Array {
  const changed = Buffer.from(frame);
  switch (random.below(5)) {
    case 0:
      changed.writeInt16BE(pick(random, [-1, 4, 7, 93, 32_767, -32_768, random.below(100)]), 0);
      break;
    case 1:
      changed.writeInt16BE(pick(random, [-1, 20, 32_767, -32_768, random.below(20)]), 2);
      break;
    case 2:
      changed.writeInt16BE(pick(random, [-2, -1, 0, 32_767, random.below(400)]), 8);
      break;
    case 3:
      return changed.subarray(0, random.below(Math.min(changed.length, 16)));
    default:
      return Buffer.concat([mutate(changed.subarray(0, 16), random), changed.subarray(16)]);
  }
  return changed;
}

function bodyBroken(frame: Uint8Array, random: SeededRandom): Uint8Array {
  const bodyAt = Math.min(frame.length, 14);
  return Buffer.concat([frame.subarray(0, bodyAt), mutateShape(frame.subarray(bodyAt), random)]);
}
