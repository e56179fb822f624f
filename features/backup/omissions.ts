/**
 * Tells which of a backup's warnings make it incomplete. Released versions stored nothing but the text, so the text
 * decides for all backups. Pure.
 */
import type { Manifest } from './format/manifest.ts';

/** What a backup lacks of the state that it was asked to save. */
export type OmissionKind = 'topics' | 'users' | 'groups' | 'transactions' | 'keys';

const patterns: readonly (readonly [OmissionKind, RegExp])[] = [
  ['topics', /^(these topics are|topics that match .* may be) left out/],
  // A wildcard that matches nothing asks for nothing, whereas a name asks for that topic.
  ['topics', /^topic [^\s*]+ is left out: (it is being restored|the cluster no longer has it)/],
  ['users', /^SCRAM users are left out/],
  ['groups', /^share groups and the types of groups may be left out/],
  ['transactions', /^a transaction may be included only in part/],
  ['keys', /^\S+ was compacted faster than it was read/],
];

/** Null for a warning about something that the cluster itself no longer had. */
export function omissionKind(warning: string): OmissionKind | null {
  return patterns.find(([, pattern]) => pattern.test(warning))?.[0] ?? null;
}

export function omissionsOf({ warnings }: Pick<Manifest, 'warnings'>): string[] {
  return warnings.filter((warning) => omissionKind(warning) !== null);
}

export function isComplete(manifest: Pick<Manifest, 'warnings'>): boolean {
  return omissionsOf(manifest).length === 0;
}

export function warningText(warning: string): string {
  return `${omissionKind(warning) === null ? 'Warning' : 'Incomplete'}: ${warning}`;
}
