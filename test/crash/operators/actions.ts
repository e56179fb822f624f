/**
 * What operators and their scripts do to the log directory of a stopped node. Actions name kinds of files, so that each
 * product suffers the same in its own directory. Their names are part of the recorded histories.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { mountIdentityOf } from '#engine/io/disk/mount-identity.ts';
import {
  copyUnderWrites,
  filesBelow,
  type Moment,
  type NodeImages,
  overlayImage,
  restoreImage,
  takeImage,
} from './images.ts';
import { type clusterIds, offsetsTopic } from './topologies.ts';

export interface ActionTarget {
  readonly directory: string;
  readonly images: NodeImages;
  /** Without flags, the node is formatted as it was at first. */
  format(cluster: keyof typeof clusterIds, flags?: readonly string[]): Promise<void>;
}

/**
 * What an action can take from a node: metadata records, the node's directory ID, its membership of the cluster, records
 * of topics or of the offsets topic, and among those, records in the middle of a log.
 */
export type Loss = 'metadata' | 'identity' | 'membership' | 'records' | 'offsets' | 'middle';

export interface Action {
  readonly name: string;
  readonly losses: readonly Loss[];
  /** The action would change nothing, or be impossible, without this. */
  readonly needs?: 'broker' | 'clean stop' | 'dynamic quorum' | undefined;
  /** It is done while the node runs, which is killed and started again after more writes. */
  readonly isLive?: true;
  apply(target: ActionTarget): void | Promise<void>;
}

/** Returns relative paths. */
type Selector = (directory: string) => string[];

const metadataFolder = /^__cluster_metadata-0$/;
const topicFolders = /^(replicated|unreplicated|compacted|later)-\d$/;
const offsetsFolder = new RegExp(`^${offsetsTopic}-0$`);
const partitionFolders = new RegExp(`${topicFolders.source}|${offsetsFolder.source}`);

function namesIn(directory: string, pattern: RegExp): string[] {
  return existsSync(directory)
    ? readdirSync(directory)
        .filter((name) => pattern.test(name))
        .sort()
    : [];
}

function atTop(pattern: RegExp): Selector {
  return (directory) => namesIn(directory, pattern);
}

function inFolders(folders: RegExp, files: RegExp, choose = (names: string[]) => names): Selector {
  return (directory) =>
    namesIn(directory, folders).flatMap((folder) =>
      choose(namesIn(join(directory, folder), files)).map((name) => join(folder, name)),
    );
}

const positions = {
  oldest: (names: string[]) => names.slice(0, Math.min(2, names.length - 1)),
  middle: (names: string[]) => names.slice(1, -1).slice(-2, -1),
  newest: (names: string[]) => names.slice(-1),
  all: (names: string[]) => names,
};

function logFiles(folders: RegExp, position: keyof typeof positions): Selector {
  return inFolders(folders, /\.log$/, positions[position]);
}

/** The `.log` files with their indexes and producer snapshots. */
function segments(folders: RegExp, position: keyof typeof positions): Selector {
  return (directory) => {
    const stems = logFiles(folders, position)(directory).map((path) => path.slice(0, -'log'.length));
    return filesBelow(directory).filter((path) => stems.some((stem) => path.startsWith(stem)));
  };
}

function removePath(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

const verbs = {
  remove: removePath,
  empty(path: string): void {
    if (statSync(path).isFile()) truncateSync(path);
    else for (const name of readdirSync(path)) removePath(join(path, name));
  },
  rename(path: string): void {
    removePath(`${path}.bak`);
    renameSync(path, `${path}.bak`);
  },
};

interface FileKind {
  readonly name: string;
  readonly select: Selector;
  readonly verbs: readonly (keyof typeof verbs)[];
  readonly losses?: readonly Loss[];
  readonly needs?: Action['needs'];
}

const anyVerb = ['remove', 'empty', 'rename'] as const;
const [remove, removeOrEmpty] = [['remove'], ['remove', 'empty']] as const;
const metadataSnapshot = /^(?!0+-0+\.).*\.checkpoint$/;
const losesMetadata = { losses: ['metadata'] } as const;

const nodeFiles: readonly FileKind[] = [
  // This is the usual advice after an error about the cluster ID.
  { name: 'meta.properties', select: atTop(/^meta\.properties$/), verbs: anyVerb, losses: ['membership'] },
  // Strimzi removes this file at every start, and Bitnami whenever the configured voters have changed.
  { name: 'quorum-state', select: inFolders(metadataFolder, /^quorum-state$/), verbs: anyVerb },
  // Strimzi removes this folder when the metadata moves to another volume.
  { name: 'the metadata folder', select: atTop(metadataFolder), verbs: anyVerb, ...losesMetadata },
  // Images and stop scripts that are built on Bitnami's remove the lock file.
  {
    name: '.lock',
    select: (at) => [...atTop(/^\.lock$/)(at), ...inFolders(metadataFolder, /^\.lock$/)(at)],
    verbs: remove,
  },
  // Operators remove the following when a node does not start, or when its disk is full.
  {
    name: 'the bootstrap checkpoint',
    select: (at) => [...atTop(/^bootstrap\.checkpoint$/)(at), ...inFolders(metadataFolder, /^0+-0+\.checkpoint$/)(at)],
    verbs: removeOrEmpty,
  },
  { name: 'the metadata indexes', select: inFolders(metadataFolder, /index$/), verbs: removeOrEmpty },
  { name: 'the metadata snapshots', select: inFolders(metadataFolder, metadataSnapshot), verbs: remove },
  {
    name: 'the newest metadata snapshot',
    select: inFolders(metadataFolder, metadataSnapshot, positions.newest),
    verbs: removeOrEmpty,
  },
  { name: 'the metadata leader epochs', select: inFolders(metadataFolder, /^leader-epoch/), verbs: remove },
  { name: 'the oldest metadata .log files', select: logFiles(metadataFolder, 'oldest'), verbs: remove },
  { name: 'the oldest metadata segments', select: segments(metadataFolder, 'oldest'), verbs: remove },
  {
    name: 'the newest metadata .log file',
    select: logFiles(metadataFolder, 'newest'),
    verbs: removeOrEmpty,
    ...losesMetadata,
  },
  { name: 'the newest metadata segment', select: segments(metadataFolder, 'newest'), verbs: remove, ...losesMetadata },
  { name: 'all metadata .log files', select: logFiles(metadataFolder, 'all'), verbs: remove, ...losesMetadata },
  // Removing this file makes Apache Kafka recover all logs.
  {
    name: 'the clean shutdown marker',
    select: atTop(/^\.kafka_cleanshutdown$/),
    verbs: removeOrEmpty,
    needs: 'clean stop',
  },
  // A backup with `cp DIR/*` omits these.
  { name: 'the dot files', select: atTop(/^\./), verbs: remove },
  // A log rotation rule or `find -name '*.log' -delete` takes segments for application logs.
  {
    name: 'all .log files',
    select: (directory) => filesBelow(directory).filter((path) => path.endsWith('.log')),
    verbs: remove,
    losses: ['metadata', 'records', 'offsets'],
  },
];

const losesRecords = { losses: ['records'] } as const;
const losesOffsets = { losses: ['offsets'] } as const;

const brokerFiles: readonly FileKind[] = [
  // Advice for a broker that does not start is to remove the file that its error names, or all files of that kind.
  { name: 'the offset checkpoints', select: atTop(/-checkpoint$/), verbs: anyVerb },
  { name: 'the recovery points', select: atTop(/^recovery-point-offset-checkpoint$/), verbs: remove },
  { name: 'the high watermarks', select: atTop(/^replication-offset-checkpoint$/), verbs: remove },
  { name: 'the indexes', select: inFolders(partitionFolders, /index$/), verbs: anyVerb },
  { name: 'partition.metadata', select: inFolders(partitionFolders, /^partition\.metadata$/), verbs: removeOrEmpty },
  { name: 'the leader epochs', select: inFolders(partitionFolders, /^leader-epoch-checkpoint$/), verbs: removeOrEmpty },
  { name: 'the producer snapshots', select: inFolders(partitionFolders, /\.snapshot$/), verbs: removeOrEmpty },
  // Operators free a full disk with the following, although most guides warn against it.
  { name: 'the topic folders', select: atTop(topicFolders), verbs: anyVerb, ...losesRecords },
  { name: 'the oldest .log files', select: logFiles(topicFolders, 'oldest'), verbs: anyVerb, ...losesRecords },
  { name: 'the oldest segments', select: segments(topicFolders, 'oldest'), verbs: remove, ...losesRecords },
  {
    name: 'a middle .log file',
    select: logFiles(topicFolders, 'middle'),
    verbs: remove,
    losses: ['records', 'middle'],
  },
  { name: 'a middle segment', select: segments(topicFolders, 'middle'), verbs: remove, losses: ['records', 'middle'] },
  { name: 'the newest .log file', select: logFiles(topicFolders, 'newest'), verbs: anyVerb, ...losesRecords },
  { name: 'the newest segment', select: segments(topicFolders, 'newest'), verbs: remove, ...losesRecords },
  { name: 'the .log files of topics', select: logFiles(topicFolders, 'all'), verbs: removeOrEmpty, ...losesRecords },
  // The offsets topic is often the largest one after its cleaner has failed.
  { name: 'the offsets folder', select: atTop(offsetsFolder), verbs: remove, ...losesOffsets },
  {
    name: 'the oldest .log files of offsets',
    select: logFiles(offsetsFolder, 'oldest'),
    verbs: remove,
    ...losesOffsets,
  },
  { name: 'the oldest segments of offsets', select: segments(offsetsFolder, 'oldest'), verbs: remove, ...losesOffsets },
];

function actionsOn({ name, select, verbs: chosen, losses = [], needs }: FileKind): Action[] {
  return chosen.map((verb) => ({
    name: `${verb} ${name}`,
    losses,
    needs,
    apply({ directory }) {
      for (const path of select(directory)) verbs[verb](join(directory, path));
    },
  }));
}

const additions: readonly Action[] = [
  // A log directory at the root of a volume has this folder. Bitnami's charts skip it and `.snapshot`.
  { name: 'add lost+found', losses: [], apply: ({ directory }) => addFolder(directory, 'lost+found') },
  { name: 'add .snapshot', losses: [], apply: ({ directory }) => addFolder(directory, '.snapshot') },
  {
    // Editors, `sed -i.bak` and file managers leave these.
    name: 'add leftovers of editors',
    losses: [],
    apply({ directory }) {
      const edited = filesBelow(directory).filter((path) =>
        /(\.properties|quorum-state|-checkpoint|\.metadata)$/.test(path),
      );
      for (const path of edited.map((name) => join(directory, name))) {
        for (const suffix of ['~', '.bak']) cpSync(path, path + suffix);
        writeFileSync(path.replace(/[^/]+$/, '.$&.swp'), 'b0VIM 9.0');
        writeFileSync(path.replace(/[^/]+$/, '.DS_Store'), 'Bud1');
      }
    },
  },
  // `cp -r` and `scp` do not keep modification times, and reproducible archives set them to zero.
  { name: 'set modification times to now', losses: [], apply: ({ directory }) => touchAll(directory, new Date()) },
  { name: 'set modification times to 1970', losses: [], apply: ({ directory }) => touchAll(directory, new Date(0)) },
];

function addFolder(directory: string, name: string): void {
  mkdirSync(join(directory, name), { recursive: true });
}

function touchAll(directory: string, time: Date): void {
  for (const path of filesBelow(directory)) utimesSync(join(directory, path), time, time);
}

const allRecords = ['metadata', 'records', 'offsets'] as const;

function formatting(name: string, removed: RegExp, cluster: keyof typeof clusterIds, losses: readonly Loss[]): Action {
  return {
    name,
    losses: cluster === 'same' ? losses : [...losses, 'membership'],
    apply({ directory, format }) {
      for (const path of namesIn(directory, removed)) removePath(join(directory, path));
      return format(cluster);
    },
  };
}

/**
 * Strimzi and Bitnami format with `--ignore-formatted` at every start, and cp-ansible if a directory is not formatted.
 * cp-ansible then draws a new cluster ID, as Bitnami does if none is configured and `meta.properties` is missing.
 */
const formats: readonly Action[] = [
  ...(['same', 'another'] as const).flatMap((cluster) => {
    const format = `format with ${cluster === 'same' ? 'the same' : 'another'} cluster ID`;
    return [
      { name: format, losses: [], apply: (target: ActionTarget) => target.format(cluster) },
      formatting(`remove meta.properties and ${format}`, /^meta\.properties$/, cluster, ['identity']),
      formatting(`rm -rf DIR/* and ${format}`, /^[^.]/, cluster, [...allRecords, 'identity']),
      formatting(`remove everything and ${format}`, /./, cluster, [...allRecords, 'identity']),
      formatting(`remove all metadata and ${format}`, /^meta\.properties$|^__cluster/, cluster, [
        'metadata',
        'identity',
      ]),
    ];
  }),
  {
    // Apache Kafka's manual replaces the disk of a controller in this way.
    name: 'remove everything and format without initial controllers',
    losses: [...allRecords, 'identity'],
    needs: 'dynamic quorum',
    apply({ directory, format }) {
      removePath(directory);
      return format('same', ['--no-initial-controllers']);
    },
  },
];

function restoring(name: string, imageOf: (images: NodeImages) => NodeImages[Moment], write = restoreImage): Action {
  return { name, losses: allRecords, apply: ({ directory, images }) => write(imageOf(images), directory) };
}

const isSegment = (path: string): boolean => path.endsWith('.log');

/** Volume snapshots are atomic for one node, whereas `cp`, `tar` and `rsync` copy a running node file by file. */
const restores: readonly Action[] = [
  restoring('restore an old cold copy', (images) => images['first stop']),
  restoring('restore a recent cold copy', (images) => images['second stop']),
  restoring('restore an old volume snapshot', (images) => images['copy begins']),
  restoring('restore a recent volume snapshot', (images) => images['copy ends']),
  restoring('restore a hot copy with older segments', (images) => copyUnderWrites(images, isSegment)),
  restoring('restore a hot copy with newer segments', (images) => copyUnderWrites(images, (path) => !isSegment(path))),
  restoring('restore a hot copy with older metadata', (images) => copyUnderWrites(images, (path) => path < 'a')),
  {
    // `tar -x` and `rsync` without `--delete` keep newer segments, which follow one that is now too short.
    ...restoring('unpack a recent cold copy over the directory', (images) => images['second stop'], overlayImage),
    losses: [...allRecords, 'middle'],
  },
];

export const actionGroups = {
  nodeFiles: nodeFiles.flatMap(actionsOn),
  brokerFiles: brokerFiles.flatMap((kind) => actionsOn({ ...kind, needs: 'broker' })),
  additions,
  formats,
  restores,
};

function copyingInTwoPasses(name: string, first: Moment): Action {
  return {
    name,
    losses: [],
    apply({ directory, images }) {
      const second = takeImage(directory);
      restoreImage(images[first], directory);
      overlayImage(second, directory);
    },
  };
}

const remounting: Action = {
  name: 'mount the volume again without the last writes',
  losses: ['records', 'offsets'],
  apply({ directory, images }) {
    const isLost = (path: string) =>
      partitionFolders.test(path.split('/')[0]) || /^[a-z-]+-offset-checkpoint$/.test(path);
    for (const name of readdirSync(directory).filter(isLost)) removePath(join(directory, name));
    overlayImage(new Map([...images['copy ends']].filter(([path]) => isLost(path))), directory);
    // The boot, the device and the inodes stay the same, so only the identity of the mount shows it.
    const [marker, mount] = [join(directory, runningMarkerName), mountIdentityOf(directory)];
    if (mount !== undefined && existsSync(marker))
      writeFileSync(marker, readFileSync(marker, 'utf8').replace(mount, 'an-earlier-mount'));
  },
};

const liveDeletions = ['the oldest segments', 'the newest .log file', 'the indexes'].map((kind): Action => {
  const action = actionGroups.brokerFiles.find(({ name }) => name === `remove ${kind}`)!;
  return { ...action, name: `${action.name} under the running node`, isLive: true };
});

/** These are not dealt at random, because that would change the histories that are recorded. */
export const scriptedActions: readonly Action[] = [
  remounting,
  // `rsync` without `--delete` first copies the node early, and then once more when it has stopped.
  copyingInTwoPasses('copy in two passes, first while running', 'copy begins'),
  copyingInTwoPasses('copy in two passes, first while stopped', 'first stop'),
  ...liveDeletions,
];
