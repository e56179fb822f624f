/** The table: each kind of file with each kind of damage. Every cell of a partition's file has its own partition. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Random } from '#engine/base/random.ts';
import { textHash } from '#engine/base/text-hash.ts';
import { afterDamage, type DamageKind } from '../../support/samples/file-damage.ts';

const pageBytes = 4096;

/** A file of a directory: the one at this index among those whose names end like this and that are not empty. */
export interface FileChoice {
  readonly title: string;
  readonly ending: string;
  readonly index: number;
}

function file(title: string, ending = title, index = 0): FileChoice {
  return { title, ending, index };
}

const partitionFiles = [
  file('the first segment', '.log'),
  file('a middle segment', '.log', 1),
  file('the active segment', '.log', -1),
  file('an offset index', '.index', 1),
  file('a time index', '.timeindex'),
  file('the latest producer snapshot', '.snapshot', -1),
  file('leader-epoch-checkpoint'),
  file('partition.metadata'),
];

export const metadataFiles = [
  file('the metadata log', '.log', -1),
  file('the latest metadata snapshot', '.checkpoint', -1),
  file('quorum-state'),
];

export const checkpointFiles = [
  file('replication-offset-checkpoint'),
  file('recovery-point-offset-checkpoint'),
  file('log-start-offset-checkpoint'),
  file('cleaner-offset-checkpoint'),
  file('metadata-flush-checkpoint'),
];

export const topics = ['plain', 'compacted', 'transactional'] as const;

export interface Cell {
  readonly topic: (typeof topics)[number];
  readonly partition: number;
  readonly file: FileChoice;
  readonly damage: DamageKind;
}

export function cellsOf(damages: readonly DamageKind[]): Cell[] {
  return topics.flatMap((topic) =>
    [...partitionFiles, ...(topic === 'transactional' ? [file('a transaction index', '.txnindex', 1)] : [])]
      .flatMap((each) => damages.map((damage) => ({ file: each, damage })))
      .map((cell, partition) => ({ topic, partition, ...cell })),
  );
}

/** A number for a cell that does not change when other cells are added. */
export function numberOf({ topic, file, damage }: Cell): number {
  return textHash(`${topic} ${file.title} ${damage}`);
}

export function directoryOf({ topic, partition }: Cell): string {
  return `${topic}-${partition}`;
}

export function titleOf(cell: Cell): string {
  return `${directoryOf(cell)}, ${cell.file.title} ${cell.damage}`;
}

export function findFile(directory: string, { ending, index }: FileChoice): string | undefined {
  const paths = readdirSync(directory)
    .filter((name) => name.endsWith(ending))
    .map((name) => join(directory, name));
  return paths
    .filter((path) => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0)
    .sort()
    .at(index);
}

/** Changes the file in place, as a disk would. */
export function damageFile(directory: string, choice: FileChoice, kind: DamageKind, random: Random): void {
  const path = findFile(directory, choice);
  assert.ok(path !== undefined, `${directory} has ${choice.title}`);
  const left = afterDamage(kind, readFileSync(path), pageBytes, random);
  if (left === null) rmSync(path);
  else {
    writeFileSync(path, left, { flag: 'r+' });
    truncateSync(path, left.length);
  }
}
