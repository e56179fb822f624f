import type { CompressionCodec } from '../../base/codec.ts';
import type { DelayRules } from '../../base/delay-rules.ts';

/** The topic and broker settings that produced batches must satisfy. Rebuilt when a config changes. */
export interface ValidationConfig {
  /** `topic-partition`, for messages. */
  readonly topicPartition: string;
  /** `max.message.bytes` */
  readonly maxMessageBytes: number;
  /** `max.decompressed.message.bytes`: the limit for one decompressed record. */
  readonly maxInflatedRecordBytes: number;
  /** `segment.bytes`: a batch must fit into one segment. */
  readonly segmentBytes: number;
  /** `cleanup.policy` contains `compact`: every record needs a key. */
  readonly isCompacted: boolean;
  /** `message.timestamp.type` is LogAppendTime. */
  readonly isLogAppendTime: boolean;
  /** `message.timestamp.before.max.ms`. Very large values are rounded. */
  readonly timestampBeforeMaxMs: number;
  /** `message.timestamp.after.max.ms` */
  readonly timestampAfterMaxMs: number;
  /** `compression.type` as a codec; null for `producer`: every codec is kept. */
  readonly targetCodec: CompressionCodec | null;
  /** The value of `compression.<codec>.level` for `targetCodec`; undefined for the codec's default. */
  readonly targetLevel: number | undefined;
  /** Null for topics without schema validation. */
  readonly schemas: SchemaCheck | null;
  /** Absent for topics that deliver every record at once. */
  readonly delays?: DelayRules | undefined;
}

/** Which parts of a record need a schema of the topic's subject. Plain data, for background threads too. */
export interface SchemaCheck {
  /** `confluent.key.schema.validation` */
  readonly ofKeys: boolean;
  /** `confluent.value.schema.validation` */
  readonly ofValues: boolean;
  /** `millrace.schema.payload.validation`: the keys or values must also conform to their schema. */
  readonly ofPayloads: boolean;
  /** The memory of `SchemaIds`. */
  readonly ids: SharedArrayBuffer;
}

/**
 * - `ok`: append the bytes; `assignOffsets` writes the broker's fields.
 * - `needs-inflate`: the header and checksum are valid; the compressed records are not checked yet.
 * - `needs-payload-check`: only validation against the records' schemas remains.
 * - `needs-recompress`: the records are valid, but the topic requires another codec.
 * - `rejected`: `errorCode`, `errorMessage` and `recordErrors` go into the response.
 */
export type ValidationStatus = 'ok' | 'needs-inflate' | 'needs-payload-check' | 'needs-recompress' | 'rejected';

/** Validates keys and values against their schemas. This is slow, so only background threads do it. */
export interface PayloadCheck {
  /**
   * Rejects the batch if a record violates its schema, and resolves to whether it did. `batch` begins with the header.
   * The decompressed records must be well-formed, and refer to the topic's schemas.
   */
  findErrors(
    batch: Uint8Array,
    records: Uint8Array,
    config: ValidationConfig,
    check: SchemaCheck,
    out: ValidationResult,
  ): Promise<boolean>;
}

export interface RecordError {
  /** Index of the record in its batch. */
  readonly batchIndex: number;
  readonly message: string;
}

const noErrors: readonly RecordError[] = [];

/** A thread reuses one instance for all validations, so nothing is allocated unless a batch is rejected. */
export class ValidationResult {
  status: ValidationStatus = 'rejected';
  /** Size of the batch. Bytes after it were not a whole batch, and must not be appended. */
  batchBytes = 0;
  recordCount = 0;
  /** The records' max timestamp, or the append time for LogAppendTime. */
  maxTimestampMs = -1;
  /** The codec of the original bytes. */
  codec = 0;
  /** The decompressed size of the records, or the shard's limit if they exceeded it. */
  inflatedBytes = 0;
  /** Header fields covered by the checksum must be written again. */
  needsSeal = false;
  /** The batch to append instead, if the original has delayed records or was recompressed. */
  replacement: Uint8Array | null = null;
  /** The number of delayed records. */
  heldCount = 0;
  errorCode = 0;
  /** For the response; null if Apache Kafka's broker has no message either. */
  errorMessage: string | null = null;
  recordErrors: readonly RecordError[] = noErrors;
  /** Names the schema if the batch was rejected only because that schema is not known here yet. */
  unknownSchema: string | null = null;
  /** What was wrong, for our own log and tests; never sent to clients. */
  reason = '';

  begin(): void {
    this.status = 'rejected';
    this.batchBytes = 0;
    this.recordCount = 0;
    this.maxTimestampMs = -1;
    this.codec = 0;
    this.inflatedBytes = 0;
    this.needsSeal = false;
    this.replacement = null;
    this.heldCount = 0;
    this.errorCode = 0;
    this.errorMessage = null;
    this.recordErrors = noErrors;
    this.unknownSchema = null;
    this.reason = '';
  }

  reject(errorCode: number, reason: string, errorMessage: string | null = null): ValidationStatus {
    this.status = 'rejected';
    this.errorCode = errorCode;
    this.reason = reason;
    this.errorMessage = errorMessage;
    return 'rejected';
  }
}

export function topicOf(topicPartition: string): string {
  return topicPartition.slice(0, topicPartition.lastIndexOf('-'));
}
