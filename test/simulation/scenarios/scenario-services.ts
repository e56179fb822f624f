import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import { getTime } from '#engine/base/words.ts';
import type { FetchPartition } from '#engine/broker/fetch-partition.ts';
import { LongResponses } from '#engine/broker/long-responses.ts';
import type { FetchCall, ProduceCall } from '#engine/broker/ports.ts';
import { ProducerIds } from '#engine/broker/producer-ids.ts';
import type { BrokerServices, CallCodecs } from '#engine/broker/services.ts';
import type { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import type { ClusterView } from '#engine/metadata/delta.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { produceEntry, produceEntryWords } from '#engine/protocol/produce-entry.ts';
import type { Init } from '#engine/protocol/types.ts';
import { Append } from '#engine/replica/appending/append.ts';
import type { ShardReplicas } from '#engine/replica/manager/shard-replicas.ts';
import type { GroupMachines } from '#engine/shard/groups/group-machines.ts';
import type { ShardConfig } from '#engine/shard/shard-config.ts';
import type { MarkerAppender } from '#engine/shard/transactions/marker-appender.ts';
import type { TransactionMachines } from '#engine/shard/transactions/transaction-machines.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { FakeBroker } from '../../support/worlds/fake-broker-services.ts';
import type { LedPartition } from './scenario-partition.ts';

export type CallBroker = <Req, Res>(
  node: number,
  codecs: CallCodecs<Req, Res>,
  request: Init<Req>,
  onResponse: (response: Res | null) => void,
) => void;

export interface ScenarioServicesOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly logger: Logger;
  readonly metadata: SharedMetadata;
  readonly config: ShardConfig;
  readonly cluster: ClusterView;
  readonly replicas: ShardReplicas;
  readonly groups: GroupMachines;
  readonly transactions: TransactionMachines;
  readonly appender: MarkerAppender;
  readonly call: CallBroker;
  led(row: number): LedPartition | undefined;
  takeProducerIds(): bigint;
  failed(error: unknown): void;
}

const idsInBlock = 10;
/** Services that scenarios do not use come from the handler tests' fake broker. */
const { services: others } = new FakeBroker();

/** The services that handlers of transactions, offsets, produce and fetch need. */
export function scenarioServices(options: ScenarioServicesOptions): BrokerServices {
  const { nodeId, clock, random, logger, metadata, config, cluster, groups, transactions, appender, call } = options;
  return {
    ...others,
    nodeId,
    shard: 0,
    shards: 1,
    placement: metadata.placement,
    clock,
    random,
    logger,
    topics: metadata.topics,
    partitions: metadata.partitions,
    runtime: metadata.runtime,
    produce: { start: (produce: ProduceCall) => appendAll(produce, options.replicas) },
    fetch: { start: (fetch: FetchCall) => fetchAll(fetch, options) },
    later: (next) => clock.schedule(0, next),
    longResponses: new LongResponses((next) => clock.schedule(0, next)),
    cluster: () => cluster,
    config: () => config.effective,
    topicOverrides: () => new Map(),
    isOffline: () => false,
    producerIds: new ProducerIds((onResponse) => {
      onResponse({ errorCode: 0, firstId: options.takeProducerIds(), count: idsInBlock });
    }, clock),
    askGroups: (_owner, request, onResponse) => ({ cancel: groups.ask(request, onResponse) ?? (() => {}) }),
    askTransactions: (_owner, request, onResponse) => void transactions.ask(request, onResponse),
    writeMarkers: (_owner, items, onResponse) => appender.write(items, onResponse),
    callBroker: call,
    sharedMs: () => clock.monotonicMs(),
    fail: (_request, error) => options.failed(error),
  };
}

function appendAll(call: ProduceCall, replicas: ShardReplicas): boolean {
  const { words, bytes, acks, timeoutMs } = call;
  for (let index = 0; index < call.count; index++) {
    const at = index * produceEntryWords;
    const [from, length] = [words[at + produceEntry.from]!, words[at + produceEntry.length]!];
    const append = new Append(bytes, from, length, acks, call, index, timeoutMs);
    append.verifiedAtMs = getTime(words, at + produceEntry.verifiedAtMs);
    append.verificationError = words[at + produceEntry.verificationError];
    replicas.append(words[at + produceEntry.row]!, words[at + produceEntry.topicGeneration]!, append);
  }
  return true;
}

/** Responds as soon as there are records, or when the wait expires. */
function fetchAll(call: FetchCall, { clock, led }: ScenarioServicesOptions): { readonly cancel: () => void } {
  const targets = [...call.session.ready()].filter(({ row }) => row >= 0);
  let isOver = false;
  const finish = (): void => {
    if (isOver) return;
    isOver = true;
    for (const waiter of waiters) waiter?.end();
    for (const target of targets) fill(target, led(target.row), call);
    call.done();
  };
  const hasNews = (target: FetchPartition): boolean => {
    const partition = led(target.row);
    return partition === undefined || partition.isOver || endFor(partition, call) > target.fetchOffset;
  };
  const look = (): void => {
    if (targets.some(hasNews)) finish();
  };
  const waiters = targets.map(({ row }) => led(row)?.waiters.begin(look));
  look();
  if (!isOver) clock.schedule(call.maxWaitMs, finish);
  return { cancel: finish };
}

function endFor({ log }: LedPartition, { reader }: FetchCall): number {
  return reader.readCommitted ? log.lastStableOffset : log.highWatermark;
}

function fill(target: FetchPartition, partition: LedPartition | undefined, call: FetchCall): void {
  if (partition === undefined || partition.isOver) {
    target.errorCode = errorCode.NOT_LEADER_OR_FOLLOWER;
    return;
  }
  const { log } = partition;
  const end = endFor(partition, call);
  target.highWatermark = log.highWatermark;
  target.lastStableOffset = log.lastStableOffset;
  target.logStartOffset = 0;
  const records = Buffer.concat(log.read(target.fetchOffset, end));
  target.records = { lengthBytes: records.length, bytes: records, start: 0, release: () => {} };
  if (!call.reader.readCommitted) return;
  target.abortedTransactions = log.abortedIn(target.fetchOffset, end).map(({ producerId, firstOffset }) => {
    return { producerId: BigInt(producerId), firstOffset };
  });
}
