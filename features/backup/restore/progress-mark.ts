/**
 * The value of a topic's `restoreKey`. It holds everything that determines the restored records, so that a restore can
 * resume.
 */
import { backupIdPattern } from '../format/manifest-shapes.ts';

export interface ProgressMark {
  readonly backupId: string;
  /** The topic's name in the backup. */
  readonly topic: string;
  readonly atMs: number | null;
  /** The newest backup when the restore started. Later ones are ignored. */
  readonly newestId: string;
  readonly isAtOnce: boolean;
}

export function markText({ backupId, topic, atMs, newestId, isAtOnce }: ProgressMark): string {
  return [backupId, topic, atMs ?? 'end', newestId, isAtOnce ? 'at-once' : 'copy'].join(' ');
}

/** Returns null if the text is not a valid mark. */
export function readMark(text: string): ProgressMark | null {
  const match = /^(\S+) (\S+) (end|-?\d{1,15}) (\S+) (at-once|copy)$/.exec(text);
  if (match === null) return null;
  const [, backupId = '', topic = '', at, newestId = '', way] = match;
  if (!backupIdPattern.test(backupId) || !backupIdPattern.test(newestId)) return null;
  return { backupId, topic, atMs: at === 'end' ? null : Number(at), newestId, isAtOnce: way === 'at-once' };
}
