import { topicsFlag } from './problems.ts';
import type { MirrorStatus } from './status.ts';

/** What the operator of a mirror does next. Pure. */
export function nextStep({ name, definition, locations, topics: mirrored }: MirrorStatus): string {
  const { topics, groups, awaitedTopics } = locations;
  const command = (verb: string, flags = '') => `\`millrace mirror ${verb} ${name}${flags}\``;
  const promote = (names: readonly string[]) => command('promote', ` --topics ${topicsFlag(names)}`);
  if (definition.state === 'PAUSED') return `${command('resume')} continues copying.`;
  if (definition.state === 'STOPPED') {
    if (topics.moving.length > 0) return `${command('promote')} finishes the cutover.`;
    return `${command('delete')} removes the mirror and its credentials. Until then, it watches the source.`;
  }
  if (mirrored.some(({ failures }) => failures.some(({ reason }) => reason === 'diverged')))
    return `${command('recover', ' --dry-run')} shows which records exist only here.`;
  // A promotion needs the source.
  if (mirrored.length > 0 && mirrored.every(({ errors, mirroring }) => errors.length > 0 && mirroring === 0))
    return `Copying resumes when the source responds. If the source is lost, ${command('failover')} makes the topics writable.`;
  if (topics.moving.length > 0) return `${promote(topics.moving)} finishes the cutover.`;
  if (awaitedTopics.length > 0)
    return `${promote(awaitedTopics)}, because the failed jobs of workers that run here wait until then.`;
  if (topics.source.length === 0) {
    return topics.here.length === 0
      ? 'No topic is mirrored yet.'
      : `${command('promote')} checks the source once more, and stops the mirror.`;
  }
  const cutover = `stop the producers of a topic, and run ${promote(topics.source.slice(0, 1))}`;
  // A mirror does not know whether it serves a standby site or a migration.
  const standby = `On a standby site, do nothing until the source is lost, and then run ${command('failover')}.`;
  if (!groups?.source.length) return `${standby} To migrate, ${cutover}.`;
  const gate = command('verify', ' --groups GROUP --no-records');
  return `${standby} To migrate, stop the consumers of a group, wait with ${gate} (and \`--source-config FILE\` if the source is secured), and start them here. Then ${cutover}.`;
}
