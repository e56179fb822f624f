import type { Clock } from '../../base/clock.ts';
import { countdown } from '../../base/countdown.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { loggerOf } from '../../base/logger.ts';
import type { ProducePort } from '../../broker/ports.ts';
import type { ShareServices } from '../../broker/share/share-services.ts';
import { ShareSessions } from '../../broker/share/share-sessions.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import type { ShareReport } from '../../metrics/share-activity.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ShareResponses } from '../../protocol/share-calls.ts';
import {
  type ShareItem,
  type ShareOutcome,
  type SharePartitionFetch,
  type SharePartitionRequest,
  succeeded,
} from '../../protocol/share-calls.ts';
import type { ShareStateClient } from '../../protocol/share-state.ts';
import type { DeadLetterSink } from '../../replica/common/host.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { BrokerCalls, OpenBrokerCalls } from '../broker-calls.ts';
import type { Forwarder } from '../controller/forwarder.ts';
import { createInternalTopic } from '../controller/topic-creation.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';
import { DeadLetterWriter } from './dead-letters/writer.ts';
import { MemberPartitions } from './member-partitions.ts';
import { ReadAheadPool } from './read-ahead.ts';
import { notLoaded, type ShareHost, SharePartitionLeader } from './share-partition-leader.ts';
import { ShareReporter } from './share-reporter.ts';
import { type SettingsSources, ShareSettingsTable } from './share-settings.ts';
import { WaitingFetch } from './waiting-fetch.ts';

export interface ShardSharesOptions extends SettingsSources {
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly replicas: ShardReplicas;
  readonly states: ShareStateClient;
  readonly metrics: Metrics;
  readonly requests: ShardRequests;
  readonly produce: ProducePort;
  readonly forwarder: Forwarder;
  readonly openBrokerCalls: OpenBrokerCalls;
}

/** A member's watches expire after this long without a fetch, before its share partitions would recheck their state. */
const keepsWatchesMs = 3000;

const memberKey = ({ groupId, memberId }: { groupId: string; memberId: string }): string =>
  `${groupId.length} ${groupId} ${memberId}`;

/** A shard's part of share groups: the share partitions of the partitions that it leads, and its clients' sessions. */
export class ShardShares {
  readonly services: ShareServices;
  /** For retry topics, which never drop a dead letter. */
  readonly deadLetters: DeadLetterSink;
  private readonly replicas: ShardReplicas;
  private readonly clock: Clock;
  private readonly host: ShareHost;
  private readonly reporter: ShareReporter;
  /** Dedicated connections, so that dead letters awaiting replication delay no other request. */
  private readonly calls: BrokerCalls | undefined;
  /** By group and row. */
  private readonly groups = new Map<string, Map<number, SharePartitionLeader>>();
  private readonly fetches = new FreshMap<number, WaitingFetch>();
  private readonly members = new Map<string, { readonly routesId: number; readonly partitions: MemberPartitions }>();

  constructor(options: ShardSharesOptions) {
    const { environment, replicas, states, metrics, requests } = options;
    const { compression } = environment;
    const clock = environment.expiryClock ?? environment.clock;
    const logger = loggerOf(environment.clientLog, 'kafka.server.share');
    const settings = new ShareSettingsTable(options);
    this.replicas = replicas;
    this.clock = clock;
    this.reporter = new ShareReporter(options.config.number('millrace.metrics.lag.offsets.max'));
    this.calls = options.openBrokerCalls('txn');
    const deadLetters = deadLetterWriter(options, this.calls);
    this.deadLetters = {
      write: (topic, partition, letters, done) =>
        deadLetters.write(topic, partition, letters, (problem, cause) => done(problem, cause === 'tooLarge')),
    };
    this.host = {
      clock,
      logger,
      compression,
      states,
      aheads: new ReadAheadPool(),
      deadLetters,
      settingsOf: (groupId) => settings.of(groupId),
      count: (what, count) => metrics.add(what, count),
      ended: (share) => {
        this.remove(share);
        this.reporter.ended(share);
      },
    };
    this.services = {
      sessions: new ShareSessions(),
      // The compiler does not resolve `ShardResponse` for a generic request.
      ask: (owner, request, onResponse) => requests.ask(owner, request, onResponse as (response: unknown) => void),
      countEviction: () => metrics.add('shareEvictions', 1),
      lockMsOf: (groupId) => settings.of(groupId).lockMs,
    };
  }

  respond(
    request: SharePartitionRequest,
    respond: (response: ShareResponses[SharePartitionRequest['step']]) => void,
  ): (() => void) | undefined {
    switch (request.step) {
      case 'fetch':
        return this.fetch(request, respond);
      case 'stop':
        this.fetches.get(request.fetchId)?.finish();
        respond(null);
        break;
      case 'acknowledge':
        this.each(request, respond, (share, { batches }, done) => share.acknowledge(request.memberId, batches, done));
        break;
      case 'giveBack':
        this.each(request, respond, (share, { acquired }, done) => {
          share.releaseUndelivered(request.memberId, acquired);
          done(succeeded);
        });
        break;
      case 'leave':
        this.forgetMember(memberKey(request));
        this.each(request, respond, (share, _item, done) => share.leave(request.memberId, done));
        break;
      case 'progress':
        respond(request.items.map((item) => this.find(request.groupId, item)?.progress() ?? null));
        break;
      case 'opened':
        respond(this.services.sessions.openedElsewhere(request.groupId, request.memberId));
    }
    return undefined;
  }

  /** Whether a share group has state for the partition here. */
  has(row: number): boolean {
    return this.groups.values().some((shares) => shares.has(row));
  }

  tick(): void {
    const nowMs = this.clock.monotonicMs();
    for (const [key, { partitions }] of this.members) {
      if (partitions.fetch === undefined && nowMs - partitions.lastUsedMs > keepsWatchesMs) this.forgetMember(key);
    }
    for (const share of this.all()) share.tick(nowMs);
  }

  close(): void {
    for (const share of this.all()) share.end({ errorCode: errorCode.NOT_LEADER_OR_FOLLOWER, errorMessage: null });
    this.calls?.close();
  }

  gauges(): Record<'shareSessions' | 'shareSessionPartitions' | 'shareFetches', number> {
    const { size, partitionCount } = this.services.sessions;
    return { shareSessions: size, shareSessionPartitions: partitionCount, shareFetches: this.fetches.size };
  }

  report(): ShareReport {
    return this.reporter.report(this.all());
  }

  private all(): SharePartitionLeader[] {
    return [...this.groups.values()].flatMap((shares) => [...shares.values()]);
  }

  private find(groupId: string, { row, topicGeneration }: ShareItem): SharePartitionLeader | undefined {
    const share = this.groups.get(groupId)?.get(row);
    return share?.partition.identity.topicGeneration === topicGeneration ? share : undefined;
  }

  private remove({ key, partition }: SharePartitionLeader): void {
    const shares = this.groups.get(key.groupId);
    shares?.delete(partition.identity.row);
    if (shares?.size === 0) this.groups.delete(key.groupId);
  }

  /** Finds or creates a share partition. If it has had no members for a while, its state is loaded again. */
  private open(groupId: string, item: ShareItem): SharePartitionLeader | number {
    const partition = this.replicas.find(item.row, item.topicGeneration);
    if (typeof partition === 'number') return partition;
    const known = this.groups.get(groupId)?.get(item.row);
    if (known?.partition === partition && !known.isAbandoned) return known;
    known?.end(notLoaded);
    const share = new SharePartitionLeader(
      groupId,
      partition,
      this.host,
      known?.partition === partition ? known.records : undefined,
    );
    const shares = this.groups.get(groupId) ?? new Map<number, SharePartitionLeader>();
    this.groups.set(groupId, shares.set(item.row, share));
    share.start();
    return share;
  }

  private fetch(
    request: SharePartitionFetch,
    respond: (deliveries: ShareResponses['fetch']) => void,
  ): (() => void) | undefined {
    const { fetchId, groupId, memberId, routesId, items, params } = request;
    const key = memberKey(request);
    if (items !== null) {
      this.forgetMember(key);
      this.members.set(key, { routesId, partitions: new MemberPartitions(items) });
    }
    const member = this.members.get(key);
    if (member?.routesId !== routesId) {
      respond('unknownRoutes');
      return undefined;
    }
    const { partitions } = member;
    partitions.fetch?.finish();
    const fetch = new WaitingFetch(memberId, params, this.clock, (deliveries) => {
      this.fetches.delete(fetchId);
      partitions.end(this.clock.monotonicMs());
      respond(deliveries);
    });
    this.fetches.set(fetchId, fetch);
    partitions.begin(fetch, this.clock.monotonicMs(), (item) => {
      const share = this.open(groupId, item);
      // A partition that has been handed off gives no records now, and the next fetch goes to its new owner.
      return share === errorCode.NOT_LEADER_OR_FOLLOWER && !this.replicas.table.owns(item.row) ? 0 : share;
    });
    return () => fetch.finish();
  }

  private forgetMember(key: string): void {
    const member = this.members.get(key);
    this.members.delete(key);
    member?.partitions.close();
  }

  private each<Item extends ShareItem>(
    { groupId, items }: { readonly groupId: string; readonly items: readonly Item[] },
    respond: (outcomes: readonly ShareOutcome[]) => void,
    act: (share: SharePartitionLeader, item: Item, done: (outcome: ShareOutcome) => void) => void,
  ): void {
    const outcomes: ShareOutcome[] = new Array(items.length);
    const oneDone = countdown(items.length, () => respond(outcomes));
    items.forEach((item, index) => {
      const done = (outcome: ShareOutcome): void => {
        outcomes[index] = outcome;
        oneDone();
      };
      const share = this.find(groupId, item);
      if (share === undefined) done(notLoaded);
      else act(share, item, done);
    });
  }
}

function deadLetterWriter(options: ShardSharesOptions, calls: BrokerCalls | undefined): DeadLetterWriter {
  const { start, environment, replicas, config, produce, forwarder } = options;
  const { clock, checksum, compression, decodeOverrides } = environment;
  const { metadata } = replicas;
  return new DeadLetterWriter({
    nodeId: start.nodeId,
    clock,
    checksum,
    metadata,
    config,
    produce,
    calls,
    compression,
    logger: loggerOf(environment.clientLog, 'kafka.server.share'),
    overridesOf: (topicRow) => decodeOverrides(metadata.topics.configOf(topicRow)),
    createTopic: (topic) => createInternalTopic(topic, forwarder),
  });
}
