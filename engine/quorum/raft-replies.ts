import { assert } from '../base/assert.ts';
import type { Offset } from '../base/brands.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { splitBatches } from '../protocol/records/split-batches.ts';
import type { RaftResponse, ReplicatedBatch } from '../raft/types.ts';
import type { RaftLog } from './raft-log.ts';
import { replicatedBatch } from './raft-records.ts';
import type { SnapshotManager } from './snapshot-manager.ts';

interface Reply {
  readonly respond: (response: RaftResponse) => void;
  /** The maximum number of bytes of records or of a snapshot that the response may have. */
  readonly maxBytes: number;
}

/** The requests of other replicas that Raft has not responded to yet. It adds the records or snapshot bytes to responses. */
export class RaftReplies {
  private readonly log: RaftLog;
  private readonly snapshotManager: SnapshotManager;
  private readonly fail: (error: unknown) => void;
  private readonly replies = new Map<number, Reply>();
  private nextId = 1;

  constructor(log: RaftLog, keeper: SnapshotManager, fail: (error: unknown) => void) {
    this.log = log;
    this.snapshotManager = keeper;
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
      respond({ ...response, batches });
    });
  }
}
