import type { Outcome } from './outcome.ts';

/**
 * The steps that differ from the last release on purpose, each with the outcome that replaces the recorded one. Each has
 * an upgrade step in CHANGELOG.md.
 */
export const exceptions: ReadonlyMap<string, Outcome> = new Map([]);
