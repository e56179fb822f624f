import type { LogConfig } from '../../base/log-config.ts';

/** Kafka's defaults. */
export const defaultLogConfig: LogConfig = {
  segmentBytes: 1073741824,
  segmentMs: 604800000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10485760,
  indexIntervalBytes: 4096,
  retentionMs: 604800000,
  retentionBytes: -1,
  fileDeleteDelayMs: 60000,
  flushMessages: Number.POSITIVE_INFINITY,
  flushMs: Number.POSITIVE_INFINITY,
  cleanupDelete: true,
  cleanupCompact: false,
  isTiered: false,
  deletesTierOnDisable: false,
  isCopyDisabled: false,
  localRetentionMs: 604800000,
  localRetentionBytes: -1,
  copyLagMs: 0,
  copyLagBytes: -1,
  deleteRetentionMs: 86400000,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.POSITIVE_INFINITY,
  minCleanableDirtyRatio: 0.5,
  producerIdExpirationMs: 86400000,
};
