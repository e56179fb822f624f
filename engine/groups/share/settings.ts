import type { GroupConfigSources } from '../types.ts';

/** The settings of a share group's members: its own values within the broker's limits (KIP-1240), or the broker's. */

export const sessionTimeoutMs = (settings: GroupConfigSources): number =>
  clampedConfig(settings, 'share.session.timeout.ms', 'group.share.session.timeout.ms', [
    'group.share.min.session.timeout.ms',
    'group.share.max.session.timeout.ms',
  ]);

export const heartbeatIntervalMs = (settings: GroupConfigSources): number =>
  clampedConfig(settings, 'share.heartbeat.interval.ms', 'group.share.heartbeat.interval.ms', [
    'group.share.min.heartbeat.interval.ms',
    'group.share.max.heartbeat.interval.ms',
  ]);

export const assignmentIntervalMs = (settings: GroupConfigSources): number =>
  clampedConfig(settings, 'share.assignment.interval.ms', 'group.share.assignment.interval.ms', [
    'group.share.min.assignment.interval.ms',
    'group.share.max.assignment.interval.ms',
  ]);

/** The broker's limits may have changed since the group's value was set. */
function clampedConfig(
  { own, broker }: GroupConfigSources,
  key: string,
  ofBroker: string,
  [min, max]: [string, string],
): number {
  const text = own?.get(key);
  if (text === undefined) return broker.number(ofBroker);
  return Math.min(Math.max(Number(text), broker.number(min)), broker.number(max));
}
