import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';

/** A topic's configuration with Kafka's defaults and the given overrides. */
export function validationConfig(given: Partial<ValidationConfig> = {}): ValidationConfig {
  return {
    topicPartition: 'topic-0',
    maxMessageBytes: 1_048_588,
    maxInflatedRecordBytes: 2_147_483_639,
    segmentBytes: 1_073_741_824,
    isCompacted: false,
    isLogAppendTime: false,
    timestampBeforeMaxMs: 2 ** 63,
    timestampAfterMaxMs: 3_600_000,
    targetCodec: null,
    targetLevel: undefined,
    schemas: null,
    ...given,
  };
}
