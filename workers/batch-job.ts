/**
 * The messages of a job that checks several batches. Cloning an object for another thread costs as much as compressing a
 * small batch, so the batches share their configuration, and their results are numbers and one buffer.
 */
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import type { CompletedBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';

export interface BatchTask {
  /**
   * One batch, from its first byte: a copy, or a view of shared memory that does not change until the job has finished.
   */
  readonly batch: Uint8Array;
  readonly config: ValidationConfig;
  readonly nowMs: number;
}

export type PackedTask = readonly [batch: Uint8Array, config: ValidationConfig, topicPartition: string, nowMs: number];

type ValidOutcome = readonly [
  replacementBytes: number,
  batchBytes: number,
  inflatedBytes: number,
  recordCount: number,
  maxTimestampMs: number,
  needsSeal: boolean,
  heldCount: number,
];

export interface PackedOutcomes {
  /** The replacements of all batches, in their order. */
  readonly replacements: Uint8Array;
  readonly outcomes: readonly (ValidOutcome | CompletedBatch)[];
}

const noErrors = { errorCode: 0, errorMessage: null, recordErrors: [], unknownSchema: null, reason: '' };

/** A topic's configuration may change between two batches, and each keeps the one with which it arrived. */
export function packTasks(tasks: readonly BatchTask[]): PackedTask[] {
  let shared = tasks[0]?.config;
  return tasks.map(({ batch, config, nowMs }) => {
    if (!haveSameRules(config, shared)) shared = config;
    return [batch, shared, config.topicPartition, nowMs];
  });
}

function haveSameRules(a: ValidationConfig, b: ValidationConfig): boolean {
  const keys = Object.keys(a) as (keyof ValidationConfig)[];
  return keys.length === Object.keys(b).length && keys.every((key) => key === 'topicPartition' || a[key] === b[key]);
}

export function unpackTask([batch, config, topicPartition, nowMs]: PackedTask): BatchTask {
  return { batch, config: { ...config, topicPartition }, nowMs };
}

export function packOutcomes(outcomes: readonly CompletedBatch[]): PackedOutcomes {
  const replacements = outcomes.flatMap(({ status, replacement }) => (status === 'ok' && replacement) || []);
  return {
    replacements: replacements.length === 1 ? replacements[0] : joinedBytes(replacements),
    outcomes: outcomes.map((outcome) => (outcome.status === 'ok' ? numbersOf(outcome) : outcome)),
  };
}

function numbersOf(outcome: CompletedBatch): ValidOutcome {
  const { replacement, batchBytes, inflatedBytes = 0, recordCount, maxTimestampMs, needsSeal, heldCount = 0 } = outcome;
  return [replacement?.length ?? 0, batchBytes, inflatedBytes, recordCount, maxTimestampMs, needsSeal, heldCount];
}

export function unpackOutcomes({ replacements, outcomes }: PackedOutcomes): CompletedBatch[] {
  let end = 0;
  return outcomes.map((outcome) => {
    if ('status' in outcome) return outcome;
    const [replacementBytes, batchBytes, inflatedBytes, recordCount, maxTimestampMs, needsSeal, heldCount] = outcome;
    end += replacementBytes;
    const replacement = replacementBytes === 0 ? null : replacements.subarray(end - replacementBytes, end);
    return {
      replacement,
      status: 'ok',
      batchBytes,
      inflatedBytes,
      recordCount,
      maxTimestampMs,
      needsSeal,
      heldCount,
      ...noErrors,
    };
  });
}
