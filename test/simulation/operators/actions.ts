/** What operators and their scripts do to the directory of a stopped node. */
import { cleanShutdownFileName } from '#engine/log/files/checkpoints.ts';
import { quorumStateCopyName } from '#engine/quorum/quorum-state-file.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';

export type Files = Record<string, Uint8Array>;

/** The material of an action. The same choices are made on every node that it is applied to. */
export interface Means {
  readonly random: SeededRandom;
  readonly partition: string;
  /** Copies of this node's directory. */
  readonly copies: Readonly<Record<'old' | 'recent' | 'running', Files>>;
}

export interface Action {
  /**
   * What becomes of the metadata log. `cut`: records are removed, and other files show it. `rolled back`: nothing on
   * the node need show it.
   */
  readonly metadata: 'kept' | 'cut' | 'rolled back';
  /** The node can no longer tell what its partitions once had. */
  readonly hidesLosses?: true;
  /** `.millrace_running` is gone, or no longer matches. */
  readonly endsBoot?: true;
  change(files: Files, means: Means): void;
}

const metadata = `${metadataLogDirectory}/`;

function remove(files: Files, isChosen: (path: string) => boolean): void {
  for (const path of Object.keys(files)) if (isChosen(path)) delete files[path];
}

/** Removing, renaming and emptying all take a file from the node. */
function discard(files: Files, { random }: Means, isChosen: (path: string) => boolean): void {
  const way = pick(random, ['remove', 'remove', 'rename', 'empty'] as const);
  for (const path of Object.keys(files).filter(isChosen)) {
    if (way === 'rename') files[`${path}.bak`] = files[path]!;
    if (way === 'empty') files[path] = new Uint8Array(0);
    else delete files[path];
  }
}

/** Discards some segments of a log, with or without their indexes and snapshots. */
function discardSegments(files: Files, means: Means, directory: string, choose: (stems: string[]) => string[]): void {
  const logs = Object.keys(files).filter((path) => path.startsWith(`${directory}/0`) && path.endsWith('.log'));
  const stems = choose(logs.sort().map((path) => path.slice(0, -'log'.length)));
  const withNeighbours = means.random.oneIn(2);
  if (withNeighbours) remove(files, (path) => stems.some((stem) => path.startsWith(stem)));
  else if (means.random.oneIn(3)) for (const stem of stems) files[`${stem}log`] = new Uint8Array(0);
  else remove(files, (path) => stems.some((stem) => path === `${stem}log`));
}

const ofPartition = (suffix: RegExp): Action => ({
  metadata: 'kept',
  change: (files, means) =>
    discard(files, means, (path) => path.startsWith(`${means.partition}/`) && suffix.test(path)),
});

const restore = (age: keyof Means['copies']): Action => ({
  metadata: 'rolled back',
  endsBoot: true,
  change: (files, { copies }) => {
    remove(files, () => true);
    Object.assign(files, copies[age]);
  },
});

export const actions = {
  'quorum-state is removed': {
    metadata: 'kept',
    change: (files, means) => discard(files, means, (path) => path === `${metadata}quorum-state`),
  },
  'quorum-state and its copy are removed': {
    metadata: 'kept',
    change: (files) => remove(files, (path) => path === `${metadata}quorum-state` || path === quorumStateCopyName),
  },
  'the checkpoints are removed': {
    metadata: 'kept',
    hidesLosses: true,
    change: (files, means) => discard(files, means, (path) => /^[a-z-]+-offset-checkpoint$/.test(path)),
  },
  'the shutdown markers are removed': {
    metadata: 'kept',
    endsBoot: true,
    change: (files) => remove(files, (path) => path === cleanShutdownFileName),
  },
  'leftovers of editors are added': {
    metadata: 'kept',
    change: (files, { partition }) => {
      const names = ['lost+found/#12', 'meta.properties~', '.meta.properties.swp', `${metadata}quorum-state~`];
      for (const name of [...names, `${partition}/notes.txt`]) files[name] = Uint8Array.of(120, 10);
    },
  },
  'the indexes are removed': ofPartition(/index$/),
  'the producer snapshots are removed': ofPartition(/\.snapshot$/),
  'partition.metadata is removed': ofPartition(/partition\.metadata$/),
  'the leader epochs are removed': ofPartition(/leader-epoch-checkpoint$/),
  'a partition is removed': {
    metadata: 'kept',
    change: (files, { partition }) => remove(files, (path) => path.startsWith(`${partition}/`)),
  },
  'the oldest segments are removed': {
    metadata: 'kept',
    change: (files, means) =>
      discardSegments(files, means, means.partition, (stems) => stems.slice(0, -1).slice(0, 1 + means.random.below(3))),
  },
  'the newest segment is removed': {
    metadata: 'kept',
    change: (files, means) => discardSegments(files, means, means.partition, (stems) => stems.slice(-1)),
  },
  'the newest metadata segment is removed': {
    metadata: 'cut',
    change: (files, means) => discardSegments(files, means, metadataLogDirectory, (stems) => stems.slice(-1)),
  },
  'the metadata log is removed': {
    metadata: 'cut',
    change: (files) => remove(files, (path) => path.startsWith(metadata)),
  },
  'all visible files are removed, and the node is formatted': {
    metadata: 'cut',
    hidesLosses: true,
    endsBoot: true,
    change: (files) => remove(files, (path) => !path.startsWith('.')),
  },
  'the disk is replaced, and the node is formatted': {
    metadata: 'rolled back',
    endsBoot: true,
    change: (files) => remove(files, () => true),
  },
  'an old copy is restored': restore('old'),
  'a recent copy is restored': restore('recent'),
  'a copy of the running node is restored': restore('running'),
} as const satisfies Record<string, Action>;

export type ActionName = keyof typeof actions;
export const actionNames = Object.keys(actions) as ActionName[];
