/** The configuration of a consumer group, as its coordinator uses it. */
import type { ConfigValues } from './values.ts';

export interface ConsumerGroupSettings {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
}

/**
 * `own`: the configs of the group, if it has any. They are limited to the broker's range, which may have changed since
 * they were set.
 */
export function consumerGroupSettings(
  own: ReadonlyMap<string, string> | undefined,
  broker: ConfigValues,
): ConsumerGroupSettings {
  const msOf = (key: string): number => {
    const text = own?.get(`consumer.${key}`);
    if (text === undefined) return broker.number(`group.consumer.${key}`);
    const min = broker.number(`group.consumer.min.${key}`);
    return Math.min(Math.max(Number(text), min), broker.number(`group.consumer.max.${key}`));
  };
  return {
    sessionTimeoutMs: msOf('session.timeout.ms'),
    heartbeatIntervalMs: msOf('heartbeat.interval.ms'),
    assignmentIntervalMs: msOf('assignment.interval.ms'),
  };
}
