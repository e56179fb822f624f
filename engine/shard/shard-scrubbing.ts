import { loggerOf } from '../base/logger.ts';
import type { VerifySegment } from '../log/scrub/verification.ts';
import { verifyOnDisk } from '../log/scrub/verify-segment.ts';
import type { OffsetSpan } from '../log/segments/corrupt-ranges.ts';
import { apiKey } from '../protocol/generated/api-rows.js';
import {
  encodeOffsetForLeaderEpochRequest,
  type FetchStrayRequest,
} from '../protocol/generated/offset-for-leader-epoch-request.js';
import { decodeOffsetForLeaderEpochResponse } from '../protocol/generated/offset-for-leader-epoch-response.js';
import {
  type AlterScrubRequest,
  abandonedDetail,
  type Corruption,
  type ReplicaWaits,
} from '../protocol/scrub-report.ts';
import type { StrayLogQuery } from '../protocol/stray-report.ts';
import type { UncleanRecovery } from '../replica/recovery/unclean-recovery.ts';
import { type AskShard, LocalLogs, type LogName } from '../scrub/local-logs.ts';
import { type ReplicaScrubRequest, ReplicaScrubs } from '../scrub/replica-scrubs.ts';
import { Scrubber } from '../scrub/scrubber.ts';
import { noStrayLog, StrayLogs } from '../scrub/stray-logs.ts';
import type { BrokerCalls } from './broker-calls.ts';
import type { CoordinatorParts } from './coordinator-wiring.ts';
import type { ShardRequests } from './partitions/cross-shard-requests.ts';
import { peerCalls } from './partitions/peer-calls.ts';

/** The first shard always runs. */
export const scrubberShard = 0;

/** FetchStray needs tagged fields. */
const strayCodecs = {
  apiKey: apiKey.OffsetForLeaderEpoch,
  lowestVersion: 4,
  highestVersion: 4,
  encode: encodeOffsetForLeaderEpochRequest,
  decode: decodeOffsetForLeaderEpochResponse,
};

export type ScrubRequest =
  | ReplicaScrubRequest
  | ({ readonly kind: 'scrub' } & AlterScrubRequest)
  | ({ readonly kind: 'readStray' } & FetchStrayRequest)
  | ({ readonly kind: 'describeStrays' } & StrayLogQuery)
  | ({ readonly kind: 'suspectLog'; readonly offset: number } & LogName)
  | ({ readonly kind: 'abandoned' } & Corruption)
  | { readonly kind: 'waits'; readonly shard: number; readonly waits: ReplicaWaits }
  | { readonly kind: 'endWaits' };

const scrubKinds: ReadonlySet<string> = new Set<ScrubRequest['kind']>([
  'scrub',
  'suspectLog',
  'abandoned',
  'waits',
  'endWaits',
  'readStray',
  'describeStrays',
  'listOwnStrays',
  'describeSegments',
  'repairLog',
]);

export function isScrubRequest(request: { readonly kind: string }): request is ScrubRequest {
  return scrubKinds.has(request.kind);
}

/** Connects a shard to scrubbing and repair (docs/decisions/0056). */
export class ShardScrubbing {
  readonly scrubber: Scrubber | undefined;
  private readonly replicas: ReplicaScrubs;
  private readonly strays: StrayLogs;
  private readonly requests: ShardRequests;
  private readonly calls: BrokerCalls | undefined;
  private readonly fatal: (error: unknown) => void;
  private readonly self: number;
  private readonly recovery: UncleanRecovery | undefined;
  private reportedWaits = '';

  constructor({ shard, start, environment, metrics, cluster }: CoordinatorParts) {
    const { clock, checksum, fatal } = environment;
    const { replicas, slices, config, requests } = shard;
    const disks = environment.directories.map(({ disk }) => disk);
    const verify: VerifySegment =
      environment.verifySegment ??
      ((request) => verifyOnDisk(disks.find(({ root }) => root === request.segment.root)!, checksum, request));
    const calls = shard.openBrokerCalls('repair');
    this.calls = calls;
    this.replicas = new ReplicaScrubs({
      replicas,
      slices,
      verify,
      sendFetch: calls && peerCalls(calls).fetch,
      fetchStray: (node, fetchStray) =>
        new Promise((resolve) => {
          if (node === start.nodeId) requests.ask(scrubberShard, { ...fetchStray, kind: 'readStray' }, resolve);
          else if (calls === undefined) resolve(undefined);
          // Apache Kafka ignores the extension.
          else
            calls.call(node, strayCodecs, { fetchStray }, (response) =>
              resolve(response === null ? undefined : (response.strayBatches ?? noStrayLog)),
            );
        }),
      repaired: (row) => shard.cleaner.repaired(row),
    });
    this.strays = new StrayLogs(disks, verify, clock);
    this.requests = requests;
    this.fatal = fatal;
    this.self = start.memory.mesh.self;
    this.recovery = replicas.uncleanRecovery;
    if (start.memory.mesh.self !== scrubberShard) return;
    const askShard: AskShard = (owner, request) =>
      new Promise((resolve) => requests.ask(owner, request, (response) => resolve(response ?? null)));
    const logs = new LocalLogs(replicas.metadata, askShard, clock);
    const logger = loggerOf(environment.logger, 'org.apache.kafka.storage.internals.log');
    const endWaits = (owner: number): Promise<unknown> =>
      new Promise((resolve) => requests.ask(owner, { kind: 'endWaits' }, resolve));
    const strays = {
      nodeId: start.nodeId,
      metadata: replicas.metadata,
      changedMs: environment.directoryChangedMs,
      isUnfenced: (broker: number) => cluster().brokers.some(({ id, fenced }) => id === broker && !fenced),
    };
    this.scrubber = new Scrubber({
      ...strays,
      logs,
      verify,
      scrubRemote: shard.tier?.scrub,
      slices,
      clock,
      logger,
      metrics,
      config,
      disks,
      endWaits,
      fatal,
    });
  }

  /** To be called about once a second. */
  tick(): void {
    this.scrubber?.tick();
    const waits = this.recovery?.waits();
    if (waits === undefined || JSON.stringify(waits) === this.reportedWaits) return;
    this.reportedWaits = JSON.stringify(waits);
    this.requests.ask(scrubberShard, { kind: 'waits', shard: this.self, waits }, (isNoted) => {
      if (isNoted !== true) this.reportedWaits = '';
    });
  }

  abandoned({ topic, partition }: LogName, { firstOffset, nextOffset }: OffsetSpan, reason: string): void {
    const range = { topic, partition, firstOffset, lastOffset: nextOffset - 1 };
    const detail = `${abandonedDetail}, because ${reason}`;
    this.requests.ask(scrubberShard, { kind: 'abandoned', ...range, state: 'discarded', detail }, () => {});
  }

  suspect({ topic, partition }: LogName, offset: number): void {
    this.requests.ask(scrubberShard, { kind: 'suspectLog', topic, partition, offset }, () => {});
  }

  respond(request: ScrubRequest, respond: (response: unknown) => void): undefined {
    this.serve(request).then(respond).catch(this.fatal);
  }

  close(): void {
    this.scrubber?.close();
    this.calls?.close();
  }

  private async serve(request: ScrubRequest): Promise<unknown> {
    if (request.kind === 'describeSegments') return this.replicas.describe(request);
    if (request.kind === 'repairLog') return this.replicas.repair(request);
    if (request.kind === 'listOwnStrays') return this.replicas.listOwnStrays(request);
    if (request.kind === 'describeStrays') return this.scrubber!.describeStrays(request);
    if (request.kind === 'readStray') return this.strays.read(request);
    if (request.kind === 'scrub') return this.scrubber!.respond(request);
    if (request.kind === 'endWaits') this.recovery?.endWaits();
    else if (request.kind === 'waits') this.scrubber!.waits.report(request.shard, request.waits);
    else if (request.kind === 'abandoned') this.scrubber!.abandoned(request);
    else this.scrubber!.suspect(request, request.offset);
    return true;
  }
}
