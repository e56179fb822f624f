import type { RejectedRecord } from '../produce-entry.ts';
import type { Writer } from '../writer.ts';

const flexibleFrom = 9;
const leaderTagFrom = 10;
const topicIdsFrom = 13;

/** The endpoint of a leader referenced in a response (KIP-951). */
export interface NodeEndpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/**
 * Writes a ProduceResponse (versions 3 to 13) incrementally, without per-partition objects. Call `begin`, then `topic`
 * and `partition` the declared number of times, then `end`.
 */
export class ProduceResponseWriter {
  #writer!: Writer;
  #version = 0;
  #compact = false;
  #insideTopic = false;

  begin(writer: Writer, version: number, topicCount: number): void {
    this.#writer = writer;
    this.#version = version;
    this.#compact = version >= flexibleFrom;
    this.#insideTopic = false;
    writer.count(topicCount, this.#compact);
  }

  /**
   * Starts a topic. As in the request view, `start` is the position of its name, or from version 13 of its 16-byte ID.
   */
  topic(bytes: Uint8Array, start: number, nameBytes: number, partitionCount: number): void {
    this.#leaveTopic();
    const writer = this.#writer;
    if (this.#version >= topicIdsFrom) writer.copy(bytes, start, 16);
    else writer.copyString(bytes, start, nameBytes, this.#compact);
    writer.count(partitionCount, this.#compact);
    this.#insideTopic = true;
  }

  /**
   * Writes a partition. `leaderId` and `leaderEpoch` identify the current leader, or are -1. They are omitted before
   * version 10.
   */
  partition(
    partition: number,
    errorCode: number,
    baseOffset: number,
    logAppendTimeMs: number,
    logStartOffset: number,
    recordErrors: readonly RejectedRecord[],
    errorMessage: string | null,
    leaderId: number,
    leaderEpoch: number,
  ): void {
    const writer = this.#writer;
    const version = this.#version;
    writer.int32(partition);
    writer.int16(errorCode);
    writer.int64Number(baseOffset);
    writer.int64Number(logAppendTimeMs);
    if (version >= 5) writer.int64Number(logStartOffset);
    if (version >= 8) {
      writer.count(recordErrors.length, this.#compact);
      for (let i = 0; i < recordErrors.length; i++) this.#recordError(recordErrors[i]!);
      writer.nullableString(errorMessage, this.#compact);
    }
    if (!this.#compact) return;
    if (version < leaderTagFrom || (leaderId === -1 && leaderEpoch === -1)) writer.uvarint(0);
    else this.#currentLeader(leaderId, leaderEpoch);
  }

  end(throttleTimeMs: number, nodeEndpoints: readonly NodeEndpoint[]): void {
    this.#leaveTopic();
    const writer = this.#writer;
    writer.int32(throttleTimeMs);
    if (this.#compact) writeNodeEndpoints(writer, this.#version >= leaderTagFrom ? nodeEndpoints : []);
  }

  #currentLeader(leaderId: number, leaderEpoch: number): void {
    const writer = this.#writer;
    writer.uvarint(1); // one tagged field: tag 0, of 9 bytes
    writer.uvarint(0);
    writer.uvarint(9);
    writer.int32(leaderId);
    writer.int32(leaderEpoch);
    writer.uvarint(0);
  }

  #recordError(error: RejectedRecord): void {
    const writer = this.#writer;
    writer.int32(error.batchIndex);
    writer.nullableString(error.message, this.#compact);
    if (this.#compact) writer.uvarint(0);
  }

  #leaveTopic(): void {
    if (this.#insideTopic && this.#compact) this.#writer.uvarint(0);
    this.#insideTopic = false;
  }
}

/** The tagged fields of a whole response: NodeEndpoints under tag 0, or nothing. */
export function writeNodeEndpoints(writer: Writer, endpoints: readonly NodeEndpoint[]): void {
  if (endpoints.length === 0) {
    writer.uvarint(0);
    return;
  }
  writer.uvarint(1);
  const tag = writer.beginTag(0);
  writer.count(endpoints.length, true);
  for (const endpoint of endpoints) {
    writer.int32(endpoint.nodeId);
    writer.string(endpoint.host, true);
    writer.int32(endpoint.port);
    writer.nullableString(endpoint.rack, true);
    writer.uvarint(0);
  }
  writer.endTag(tag);
}
