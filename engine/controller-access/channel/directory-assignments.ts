import type { DirectoryId, NodeId, Offset, PartitionRow, TopicId } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { directoryAssignmentLimits as limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import { areOtherReplicasLost, assignedDirectory, isDirectoryGone } from '../../metadata/columns/assigned-directory.ts';
import { endDoubt, unknownSize } from '../../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { noLeader } from '../../metadata/image/partition-state.ts';
import { errorName } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { encodeAssignReplicasToDirsRequest } from '../../protocol/generated/assign-replicas-to-dirs-request.js';
import { decodeAssignReplicasToDirsResponse } from '../../protocol/generated/assign-replicas-to-dirs-response.js';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { Reader } from '../../protocol/reader.ts';
import { directoryId } from '../../protocol/uuid.ts';
import { Writer } from '../../protocol/writer.ts';

export interface DirectoryAssignmentsOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Directory ids by their index in the runtime columns; undefined if an id is not known. */
  readonly directoryIds: readonly (DirectoryId | undefined)[];
  brokerEpoch(): Offset;
  /** Whether the controller tracks the directories of replicas (metadata.version 3.7-IV2). */
  areAssigned(): boolean;
  /** Sends a request of this broker's own to the active controller. Null: no controller responded. */
  send(apiKey: number, version: number, body: Uint8Array, onResponse: (body: Uint8Array | null) => void): void;
}

const version = 0;

/** Partitions by directory and topic. */
type Assignments = Map<DirectoryId, Map<TopicId, number[]>>;

/**
 * Reports each replica's log directory to the controller (AssignReplicasToDirs, KIP-858), so that it knows which
 * replicas a directory failure affects. An assignment is resent until the image reflects it, so this node need not
 * track what it has sent.
 *
 * A replica whose log cannot be opened in a working directory is reported as lost. The controller then elects another
 * leader, and tools show the replica as offline until a process has opened the log.
 *
 * The controller never elects a replica whose directory is missing, which keeps a replaced disk from leading
 * (KAFKA-14139). While the partition is leaderless, the empty log on the new disk is not reported, because another
 * replica may have the records.
 */
export class DirectoryAssignments {
  private readonly options: DirectoryAssignmentsOptions;
  private timer: Timer | null = null;
  private nextRow: PartitionRow = 0;
  /** These rows are scanned first. */
  private readonly urgent = new Set<PartitionRow>();
  private isClosed = false;

  constructor(options: DirectoryAssignmentsOptions) {
    this.options = options;
  }

  start(): void {
    this.scheduleScan();
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  /** Prioritizes a row whose log could not be opened, because its clients are waiting for another leader. */
  scanSoon(row: PartitionRow): void {
    this.urgent.add(row);
  }

  private scheduleScan(): void {
    if (this.isClosed) return;
    this.timer = this.options.clock.schedule(limits.intervalMs, () => {
      const found = this.scan();
      if (found.size === 0) this.scheduleScan();
      else this.sendAssignments(found);
    });
  }

  /** Resumes the scan for a limited number of rows, so that it does not block other work. */
  private scan(): Assignments {
    const { partitions } = this.options.metadata;
    const found: Assignments = new Map();
    if (!this.options.areAssigned()) return found;
    let count = 0;
    const visit = (row: PartitionRow): void => {
      if (partitions.isLive(row) && this.add(row, found)) count += 1;
    };
    for (const row of this.urgent) {
      if (count === limits.partitionsPerRequest) break;
      this.urgent.delete(row);
      visit(row);
    }
    if (count > 0) return found;
    const rows = partitions.rowCount;
    if (this.nextRow >= rows) this.nextRow = 0;
    const end = Math.min(rows, this.nextRow + limits.rowsPerLook);
    for (; this.nextRow < end && count < limits.partitionsPerRequest; this.nextRow++) visit(this.nextRow);
    return found;
  }

  private add(row: PartitionRow, found: Assignments): boolean {
    const { metadata, nodeId } = this.options;
    const { partitions, topics, runtime } = metadata;
    if (!partitions.hasReplica(row, nodeId)) return false;
    const directory = runtime.isUnusable(row) ? directoryId.lost : this.directoryOf(row);
    if (directory === undefined) return false;
    const assigned = assignedDirectory(partitions, row, nodeId);
    // A lost log is known to have recovered only once it has been opened.
    if (assigned === directoryId.lost && runtime.sizeBytes(row) === unknownSize) return false;
    if (assigned === directory) return false;
    const topicId = topics.idOf(partitions.topicRow(row));
    const byTopic = found.get(directory) ?? new Map<TopicId, number[]>();
    found.set(directory, byTopic);
    const known = byTopic.get(topicId);
    if (known === undefined) byTopic.set(topicId, [partitions.partition(row)]);
    else known.push(partitions.partition(row));
    return true;
  }

  private directoryOf(row: PartitionRow): DirectoryId | undefined {
    const { metadata, nodeId, directoryIds } = this.options;
    const { partitions } = metadata;
    const isWaiting = partitions.leader(row) === noLeader && isDirectoryGone(partitions, row, nodeId, directoryIds);
    return isWaiting ? this.successor(row) : this.directoryToReport(row);
  }

  private directoryToReport(row: PartitionRow): DirectoryId | undefined {
    const { runtime } = this.options.metadata;
    // A log that is being moved is reported in its new directory once the future log has caught up: the switch happens
    // after the controller knows.
    return this.options.directoryIds[
      runtime.isPromoting(row) ? runtime.futureDirectory(row) : runtime.logDirectory(row)
    ];
  }

  /** The new directory of a replica whose directory is gone, for a partition without a leader. */
  private successor(row: PartitionRow): DirectoryId | undefined {
    const { metadata, nodeId, directoryIds } = this.options;
    const { partitions, runtime } = metadata;
    if (!areOtherReplicasLost(partitions, row, nodeId)) {
      // The controller may be waiting for this replica, as the last one in sync, while the others have every record. If
      // it knows that it lacks flushed records, it copies them before it leads, so it may be elected with an empty log.
      const mayBeElected = runtime.logEndOffset(row) > 0 || runtime.endDoubt(row) === endDoubt.lacksFlushedRecords;
      return mayBeElected ? this.directoryToReport(row) : undefined;
    }
    // No other replica has the records, so this replica resumes with whatever data it has.
    return runtime.logDirectory(row) === -1 ? directoryIds.find((id) => id !== undefined) : this.directoryToReport(row);
  }

  private sendAssignments(found: Assignments): void {
    const { nodeId, brokerEpoch, send, logger } = this.options;
    const directories = [...found].map(([id, topics]) => ({
      id,
      topics: [...topics].map(([topicId, indexes]) => ({
        topicId,
        partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
      })),
    }));
    const request = { brokerId: nodeId, brokerEpoch: BigInt(brokerEpoch()), directories };
    const writer = new Writer();
    encodeAssignReplicasToDirsRequest(writer, request, version);
    send(apiKey.AssignReplicasToDirs, version, writer.toBytes(), (body) => {
      const code = codeOf(body);
      if (code !== 0)
        logger.info({ error: code }, 'the controller did not accept the replica directory assignments; retrying');
      this.scheduleScan();
    });
  }
}

/** Returns 0, or the request's top-level error. */
function codeOf(body: Uint8Array | null): string | 0 {
  if (body === null) return 'no response';
  try {
    const { errorCode: code } = decodeAssignReplicasToDirsResponse(new Reader(body), version);
    return code === 0 ? 0 : (errorName(code) ?? String(code));
  } catch (error) {
    if (error instanceof ProtocolError) return error.message;
    throw error;
  }
}
