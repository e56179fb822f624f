import { assert } from '../base/assert.ts';
import type { Offset } from '../base/brands.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { splitBatches } from '../protocol/records/split-batches.ts';
import type { FetchResponse, RaftResponse, ReplicatedBatch } from '../raft/types.ts';
import type { RaftLog } from './raft-log.ts';
import { replicatedBatch } from './raft-records.ts';
import type { SnapshotManager } from './snapshot-manager.ts';

type SnapshotSource = Pick<SnapshotManager, 'serve' | 'latest'>;

interface Reply {
  readonly respond: (response: RaftResponse) => void;
  /** The maximum number of bytes of records or of a snapshot that the response may have. */
  readonly maxBytes: number;
}

/** The requests of other replicas that Raft has not responded to yet. It adds the records or snapshot bytes to responses. */
export class RaftReplies {
  private readonly log: RaftLog;
  private readonly snapshotManager: SnapshotSource;
  private readonly fail: (error: unknown) => void;
  private readonly replies = new Map<number, Reply>();
  private nextId = 1;

  constructor(log: RaftLog, snapshotManager: SnapshotSource, fail: (error: unknown) => void) {
    this.log = log;
    this.snapshotManager = snapshotManager;
    this.fail = fail;
  }

  /** Returns the id by which Raft refers to the request. */
  add(respond: Reply['respond'], maxBytes: number): number {
    const id = this.nextId++;
    this.replies.set(id, { respond, maxBytes: Math.min(maxBytes, metadataLogLimits.readBytes) });
    return id;
  }

  respond(id: number, response: RaftResponse, readFrom: Offset) {
    const reply = this.replies.get(id);
    this.replies.delete(id);
    assert(reply !== undefined, `request ${id} gets two responses`);
    const { respond, maxBytes } = reply;
    if (response.kind === 'fetch-snapshot') return this.snapshotManager.serve(response, maxBytes, respond);
    if (response.kind !== 'fetch' || readFrom < 0) return respond(response);
    this.log.read(readFrom, this.log.end().offset, maxBytes, (error, bytes) => {
      if (error !== null) return this.fail(error);
      let batches: ReplicatedBatch[];
      try {
        batches = splitBatches(bytes).map(replicatedBatch);
      } catch (broken) {
        return this.fail(broken);
      }
      respond(batches.length > 0 ? { ...response, batches } : this.withoutRecords(response, readFrom));
    });
  }

  /**
   * The records were removed while they were being read, by a snapshot or by a truncation under the next leader. An
   * empty response would tell a replica that compares its log that this leader never had them.
   */
  private withoutRecords(response: FetchResponse, readFrom: Offset): FetchResponse {
    const snapshot = this.snapshotManager.latest;
    const isInSnapshot = snapshot !== null && readFrom < snapshot.offset;
    return isInSnapshot ? { ...response, snapshot } : { ...response, error: 'not-leader' };
  }
}
