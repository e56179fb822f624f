import { countdown } from '../../base/countdown.ts';
import { limits } from '../../base/limits.ts';
import type {
  AlterLogDirItem,
  AlterLogDirResult,
  DeleteRecordsItem,
  DeleteRecordsResult,
  EpochEndItem,
  EpochEndResponse,
  JoinItem,
  ListOffsetsItem,
  ListOffsetsResult,
  LogSizeResponse,
  MirrorItem,
  PartitionItem,
  PartitionRequest,
  PartitionResponse,
  ProducersItem,
  ProducersResponse,
  SummaryItem,
  WakeListQuery,
  WakeListResult,
} from '../../broker/partition-requests.ts';
import { lookupTimestamp, searchesRecord } from '../../log/read/offset-lookup.ts';
import { errorCode } from '../../protocol/errors.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import type { MirroredLog } from '../../protocol/generated/write-txn-markers-response.js';
import { leaderEpochError } from '../../protocol/leader-epoch-error.ts';
import { logVerdict } from '../../protocol/log-summary.ts';
import { mirroredLogError } from '../../protocol/mirror-actions.ts';
import { restoreError } from '../../protocol/restore-error.ts';
import { alterMirroredLog, isAppendCheck } from '../../replica/importing/mirrored-log.ts';
import { restoreStep } from '../../replica/importing/restore.ts';
import { alterLogDirectory } from '../../replica/manager/alter-log-directory.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import { deleteRecordsBefore, mayDeleteRecords } from '../../replica/partition/delete-records.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { consumerError, isEndUncertain } from '../../replica/reading/evaluate-entry.ts';
import { findOffset } from '../../replica/reading/find-offset.ts';

/** Serves other threads' requests about partitions that this shard owns: one result for each item, in order. */
export function respondToPartitionRequest(
  replicas: ShardReplicas,
  request: PartitionRequest,
  respond: (responses: PartitionResponse<PartitionRequest>) => void,
): void {
  switch (request.kind) {
    case 'listOffsets':
      forEach(
        replicas,
        request.items,
        failedLookup,
        respond,
        (partition, item, done) => lookUpOffset(partition, item, request, done),
        request.replicaId !== readerId.comparer,
        (item) => latestOfIdle(replicas, item, request) ?? earliestOfIdle(replicas, item, request.replicaId),
      );
      break;
    case 'epochEnds':
      forEach(replicas, request.items, failedEpochEnd, respond, findEpochEnd);
      break;
    case 'deleteRecords':
      forEach(replicas, request.items, failedDelete, respond, deleteRecords);
      break;
    case 'restore':
      forEach(replicas, request.items, restoreError, respond, (partition, { step }, done) =>
        restoreStep(partition, step, done),
      );
      break;
    case 'mirror':
      alterMirroredLogs(replicas, request, respond);
      break;
    case 'producers':
      forEach(
        replicas,
        request.items,
        (code): ProducersResponse => ({ errorCode: code, producers: [] }),
        respond,
        describeProducers,
      );
      break;
    case 'logSizes':
      forEach(
        replicas,
        request.items,
        (code): LogSizeResponse => ({ errorCode: code, sizeBytes: 0, logDirectory: -1 }),
        respond,
        sizeOf,
      );
      break;
    case 'alterLogDirs':
      alterLogDirs(replicas, request.items, respond);
      break;
    case 'joins':
      respond(request.items.map((item) => join(replicas, item, request.follower, request.brokerEpoch)));
      break;
    case 'summaries':
      respond(request.items.map((item) => compare(replicas, item, request.follower, request.brokerEpoch)));
      break;
  }
}

/** The returned function cancels the wait. */
export function respondToCallRequest(
  { sleepManager }: ShardReplicas,
  { step, follower, cursor }: WakeListQuery,
  respond: (response: WakeListResult) => void,
  sharedMs: () => number,
): (() => void) | undefined {
  if (step === 'wait' && sleepManager !== undefined) return sleepManager.wait(follower, cursor, () => respond(true));
  respond(sleepManager && { ...sleepManager.wakeList.read(follower, cursor), readAtMs: sharedMs() });
  return undefined;
}

function join(
  { metadata, sleepManager }: ShardReplicas,
  item: JoinItem,
  follower: number,
  brokerEpoch: number,
): boolean {
  const { row, topicGeneration, leaderEpoch } = item;
  const isCurrent = metadata.partitions.isLive(row) && metadata.partitions.topicGeneration(row) === topicGeneration;
  return isCurrent && sleepManager?.join(row, leaderEpoch, follower, brokerEpoch) === true;
}

function compare({ metadata, sleepManager }: ShardReplicas, item: SummaryItem, follower: number, brokerEpoch: number) {
  if (metadata.partitions.topicGeneration(item.row) !== item.topicGeneration) return logVerdict.later;
  return sleepManager?.leaders.compare(item.row, { ...item, follower, brokerEpoch }) ?? logVerdict.differs;
}

/** A mirror asks again and again whether an append has ended, and these requests must not wait for the log to open. */
function alterMirroredLogs(
  replicas: ShardReplicas,
  request: PartitionRequest & { kind: 'mirror' },
  respond: (logs: MirroredLog[]) => void,
): void {
  const isOpening = ({ row, topicGeneration, change }: MirrorItem): boolean => {
    const partition = isAppendCheck(request, change) ? replicas.find(row, topicGeneration) : 0;
    return typeof partition !== 'number' && !partition.isOpen;
  };
  const opening = new Set(request.items.filter(isOpening));
  const others = request.items.filter((item) => !opening.has(item));
  const ended = (logs: MirroredLog[]): void => {
    let next = 0;
    respond(
      request.items.map((item) => (opening.has(item) ? mirroredLogError(errorCode.REQUEST_TIMED_OUT) : logs[next++])),
    );
  };
  forEach(replicas, others, mirroredLogError, ended, (partition, { change }, done) =>
    alterMirroredLog(partition, request, change, done),
  );
}

function forEach<Item extends PartitionItem, Response>(
  replicas: ShardReplicas,
  items: readonly Item[],
  failed: (code: number) => Response,
  respond: (responses: Response[]) => void,
  ask: (partition: Partition, item: Item, done: (response: Response) => void) => void,
  onlyOfLeader = true,
  withoutUse?: (item: Item) => Response | undefined,
): void {
  const responses: Response[] = new Array(items.length);
  const one = countdown(items.length, () => respond(responses));
  items.forEach((item, index) => {
    const { row, topicGeneration } = item;
    const known = withoutUse?.(item);
    if (known !== undefined) {
      responses[index] = known;
      one();
      return;
    }
    const partition = onlyOfLeader ? replicas.find(row, topicGeneration) : replicas.findReplica(row, topicGeneration);
    if (typeof partition === 'number') {
      responses[index] = failed(partition);
      one();
      return;
    }
    partition.whenOpen(() => {
      const refused = partition.readError(-1, onlyOfLeader);
      if (refused !== 0) {
        responses[index] = failed(refused);
        one();
        return;
      }
      ask(partition, item, (given) => {
        responses[index] = given;
        one();
      });
    });
  });
}

const failedLookup = (code: number): ListOffsetsResult => ({
  errorCode: code,
  offset: -1,
  timestampMs: -1,
  leaderEpoch: -1,
});
const failedEpochEnd = (code: number): EpochEndResponse => ({ errorCode: code, leaderEpoch: -1, endOffset: -1 });
const failedDelete = (code: number): DeleteRecordsResult => ({ errorCode: code, lowWatermark: -1 });

/**
 * The console, `millrace status` and lag exporters ask for the latest offset of every partition. That must neither open a
 * log that has a summary, nor keep open one that will have one. Undefined: the lookup counts as a use.
 */
function latestOfIdle(
  replicas: ShardReplicas,
  item: ListOffsetsItem,
  request: Extract<PartitionRequest, { kind: 'listOffsets' }>,
): ListOffsetsResult | undefined {
  const { row, topicGeneration, timestampMs, currentLeaderEpoch } = item;
  if (request.replicaId !== readerId.consumer || timestampMs !== lookupTimestamp.latest) return undefined;
  if (replicas.metadata.partitions.topicGeneration(row) !== topicGeneration) return undefined;
  const partition = replicas.table.peek(row);
  if (partition === undefined) {
    const latest = replicas.sleepManager?.leaders.latestOf(row) ?? null;
    if (latest === null) return undefined;
    const refused = leaderEpochError(currentLeaderEpoch, latest.leaderEpoch);
    return refused === 0 ? { errorCode: 0, timestampMs: -1, ...latest } : failedLookup(refused);
  }
  const isServing = partition.identity.topicGeneration === topicGeneration && partition.isOpen;
  if (!isServing || partition.role !== 'leader' || !replicas.table.summaries.wouldHaveOne(partition)) return undefined;
  // The latest offset is found without any I/O.
  let result: ListOffsetsResult | undefined;
  lookUpOffset(partition, item, request, (found) => {
    result = found;
  });
  return result;
}

/**
 * Group coordinators ask for log start offsets at every search for expired offsets, as comparers. That must neither open
 * an idle log nor keep it open. Undefined: the lookup counts as a use.
 */
function earliestOfIdle(
  replicas: ShardReplicas,
  item: ListOffsetsItem,
  replicaId: number,
): ListOffsetsResult | undefined {
  const { row, topicGeneration, timestampMs, currentLeaderEpoch } = item;
  if (replicaId !== readerId.comparer || timestampMs !== lookupTimestamp.earliest || currentLeaderEpoch !== -1)
    return undefined;
  const { partitions, runtime } = replicas.metadata;
  if (partitions.topicGeneration(row) !== topicGeneration || !replicas.table.serves(row)) return undefined;
  const offset = runtime.logDirectory(row) < 0 ? 0 : runtime.knownLogStartOffset(row);
  return offset === null ? undefined : { errorCode: 0, offset, timestampMs: -1, leaderEpoch: -1 };
}

function lookUpOffset(
  partition: Partition,
  item: ListOffsetsItem,
  request: Extract<PartitionRequest, { kind: 'listOffsets' }>,
  done: (response: ListOffsetsResult) => void,
): void {
  const { readCommitted, replicaId } = request;
  const refused =
    partition.readError(item.currentLeaderEpoch, replicaId !== readerId.comparer) ||
    (replicaId === readerId.consumer ? consumerError(partition) : 0);
  if (refused !== 0) {
    done(failedLookup(refused));
    return;
  }
  const { log } = partition;
  const isConsumer = replicaId === readerId.consumer;
  const committed = readCommitted ? log.lastStableOffset : log.highWatermark;
  const bound = isConsumer ? committed : log.logEndOffset;
  // The next mirrored records have lower epochs than the leader, and some consumers order positions by their epochs.
  const epochFor = (epoch: number): number => (isConsumer && partition.mirror !== undefined ? -1 : epoch);
  const isUncertain = isConsumer && isEndUncertain(partition);
  // A mirror or a restore changes the epochs of its log while it appends.
  if (isConsumer && !isUncertain && partition.isOpen && !partition.isReadOnly)
    partition.published.list(partition.leaderEpoch);
  if (item.timestampMs === lookupTimestamp.latest) {
    if (isUncertain) {
      done(failedLookup(errorCode.OFFSET_NOT_AVAILABLE));
      return;
    }
    const latest = { errorCode: 0, offset: bound, timestampMs: -1, leaderEpoch: epochFor(partition.leaderEpoch) };
    const hasLostRecords = partition.host.uncleanRecovery?.hasLostFlushedRecords(partition) === true;
    done(isConsumer ? latest : { ...latest, uncleanEpochs: log.evidence.uncleanEpochs, hasLostRecords });
    return;
  }
  findOffset(partition, item.timestampMs, request.timeoutMs ?? 0, (found) => {
    if (typeof found === 'number') {
      done(failedLookup(found));
      return;
    }
    // Records above the bound are invisible to this reader. Special offsets are always visible.
    const hidden = searchesRecord(item.timestampMs) && found.offset >= bound;
    done(
      hidden
        ? failedLookup(isUncertain ? errorCode.OFFSET_NOT_AVAILABLE : 0)
        : {
            errorCode: 0,
            offset: found.offset,
            timestampMs: found.timestampMs,
            leaderEpoch: epochFor(found.leaderEpoch),
          },
    );
  });
}

function findEpochEnd(partition: Partition, item: EpochEndItem, done: (response: EpochEndResponse) => void): void {
  const refused = partition.readError(item.currentLeaderEpoch) || consumerError(partition);
  if (refused !== 0) {
    done(failedEpochEnd(refused));
    return;
  }
  const { epoch, endOffset } = partition.log.epochs.endOffsetFor(item.leaderEpoch);
  done({ errorCode: 0, leaderEpoch: epoch, endOffset });
}

function deleteRecords(
  partition: Partition,
  item: DeleteRecordsItem,
  done: (response: DeleteRecordsResult) => void,
): void {
  if (!mayDeleteRecords(partition)) {
    done(failedDelete(errorCode.POLICY_VIOLATION));
    return;
  }
  const { log } = partition;
  const offset = item.offset === -1 ? log.highWatermark : item.offset;
  if (offset < 0 || offset > log.highWatermark) {
    done(failedDelete(errorCode.OFFSET_OUT_OF_RANGE));
    return;
  }
  deleteRecordsBefore(partition, offset, item.timeoutMs, (code, lowWatermark) =>
    done({ errorCode: code, lowWatermark }),
  );
}

function describeProducers(
  partition: Partition,
  item: ProducersItem,
  done: (response: ProducersResponse) => void,
): void {
  const some = partition.log.producers.entries().entries(item.skip).take(limits.producersPerResponse);
  const producers = some.map(([producerId, entry]) => ({
    producerId: BigInt(producerId),
    producerEpoch: entry.epoch,
    lastSequence: entry.lastSequence,
    lastTimestampMs: entry.lastTimestampMs,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnStartOffset: entry.currentTxnFirstOffset,
  }));
  done({ errorCode: 0, producers: [...producers] });
}

function sizeOf(partition: Partition, _item: PartitionItem, done: (response: LogSizeResponse) => void): void {
  done({ errorCode: 0, sizeBytes: partition.log.sizeBytes, logDirectory: partition.logDirectory });
}

/** Starts all moves concurrently, in request order. */
function alterLogDirs(
  replicas: ShardReplicas,
  items: readonly AlterLogDirItem[],
  respond: (responses: AlterLogDirResult[]) => void,
): void {
  const responses: AlterLogDirResult[] = new Array(items.length);
  const oneDone = countdown(items.length, () => respond(responses));
  items.forEach(({ topic, partition, directory }, index) => {
    alterLogDirectory(replicas, topic, partition, directory, (code) => {
      responses[index] = { errorCode: code };
      oneDone();
    });
  });
}
