/**
 * The brokers whose hosts the sender cannot reach, in a tagged field of BrokerHeartbeat that only Millrace knows. It is
 * sent only to a controller that has registered `silentHostsFeature`.
 */
export type { SilentHost } from './generated/broker-heartbeat-request.js';

/** This feature is never finalized. It only advertises to brokers that the controller reads the field. */
export const silentHostsFeature = { name: 'millrace.silent.hosts', minSupportedVersion: 0, maxSupportedVersion: 1 };

/** A node monitors no more hosts than this, and a heartbeat names no more. */
export const maxMonitoredHosts = 1000;
