import { apiKey } from './generated/api-rows.js';

/**
 * Identifies Millrace's private APIs (engine/broker/private-apis/table.ts) in request metrics. These numbers are higher
 * than Kafka's keys, and are never sent.
 */
export const privateMetricKey = {
  RestoreBatches: 102,
  FetchWakeList: 103,
  HoldCommits: 104,
  DescribeLoad: 105,
  DescribeTierStatus: 106,
  DescribeShareProgress: 107,
  AlterMirroredLogs: 108,
  DescribeMirrors: 109,
  PrepareMirrorPromotion: 110,
  AlterScrub: 111,
  DescribeScrub: 112,
  FetchStray: 113,
  DescribeStrayLogs: 114,
} as const;

/**
 * The keys on the wire of the private APIs that change data, by which a proxy or an audit can tell them from Kafka's
 * APIs. They are far above Kafka's keys, so that Kafka will not assign them.
 */
export const privateApiKey = {
  RestoreBatches: 20_000,
  HoldCommits: 20_001,
  AlterMirroredLogs: 20_002,
  PrepareMirrorPromotion: 20_003,
  AlterScrub: 20_004,
} as const;

/** Each of those APIs has the messages of one version of a Kafka API, with an extension. */
export const carriers = {
  [privateApiKey.RestoreBatches]: { key: apiKey.WriteTxnMarkers, version: 2 },
  [privateApiKey.HoldCommits]: { key: apiKey.ListTransactions, version: 2 },
  [privateApiKey.AlterMirroredLogs]: { key: apiKey.WriteTxnMarkers, version: 2 },
  [privateApiKey.PrepareMirrorPromotion]: { key: apiKey.DescribeLogDirs, version: 5 },
  [privateApiKey.AlterScrub]: { key: apiKey.DescribeLogDirs, version: 5 },
} as const;

/** The key of a private API's carrier. Kafka's APIs stand for themselves. */
export function carrierOf(key: number): number {
  return key in carriers ? carriers[key as keyof typeof carriers].key : key;
}

/** The longest time for which HoldCommits delays commits, in case the backup that sent it dies. */
export const maxCommitHoldMs = 5000;
