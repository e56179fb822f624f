/**
 * How far ahead of this node's clock another host may date a revocation list or one of Strimzi's tokens. Java allows the
 * same for revocation lists. The allowance never applies to an expiry.
 */
export const maxClockAheadMs = 15 * 60_000;
