/** `millrace backup list`, `verify` and `prune`. They need no cluster. */

import pMap from 'p-map';
import { isReadOnlyError } from '#engine/base/object-store.ts';
import { type BackupDestination, folders } from '#features/backup/format/destination.ts';
import { DamagedBackup } from '#features/backup/format/documents.ts';
import { Lock } from '#features/backup/locks.ts';
import { isComplete, warningText } from '#features/backup/omissions.ts';
import { prune as prunePlace } from '#features/backup/prune.ts';
import { Verifier } from '#features/backup/verify.ts';
import { CommandError } from '#features/common/command-error.ts';
import { requestsAtOnce } from '#features/common/requests-at-once.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { CommonOptions, Context, Row } from '../context.ts';
import { Progress } from '../progress.ts';
import { type StoreFlags, withBackups } from './open-destination.ts';

/** The limit per backup in terminal output. */
const maxFaultsShown = 20;

export interface DestinationFlags extends CommonOptions, StoreFlags {
  readonly from: string;
  readonly all?: true;
  readonly keepLast?: number;
  readonly keepWithin?: number;
  readonly keepDaily?: number;
  readonly remove?: readonly string[];
  readonly unpin?: readonly string[];
  readonly dryRun?: true;
}

function note(context: Context, text: string): void {
  context.streams.stderr.write(`${printable(text)}\n`);
}

/** A human-readable size, or a number in JSON output. */
function sizeCell(name: string, bytes: number, { format }: DestinationFlags): Row {
  return format === 'json' ? { [`${name}Bytes`]: bytes } : { [name]: sizeText(bytes) };
}

async function checkedId(place: BackupDestination, id: string): Promise<string> {
  if ((await place.backupIds()).includes(id)) return id;
  throw new CommandError(`${place.objects.address} has no backup ${printable(id)}`);
}

export function list(id: string | undefined, flags: DestinationFlags, context: Context): Promise<void> {
  return withBackups(flags, context, async (place) => {
    if (id !== undefined) return listTopics(place, await checkedId(place, id), flags, context);
    const unlessDamaged = (error: unknown): null => {
      if (!(error instanceof DamagedBackup)) throw error;
      note(context, error.message);
      context.status = 1;
      return null;
    };
    const pins = [...((await place.pins().catch(unlessDamaged)) ?? [])];
    const rows: Row[] = [];
    await pMap(
      (await place.backupIds()).entries(),
      async ([index, id]) => {
        const manifest = await place.manifest(id).catch(unlessDamaged);
        if (manifest === null) return;
        const { topics, selection, takenAtMs, clusterId, addedBytes, warnings } = manifest;
        const own = pins.filter(([, pin]) => pin.backupId === id).map(([name]) => name);
        const sizeBytes = topics.reduce((sum, topic) => sum + topic.sizeBytes, 0);
        rows[index] = {
          id,
          time: new Date(takenAtMs).toISOString(),
          cluster: clusterId,
          selection,
          topics: topics.length,
          ...sizeCell('size', sizeBytes, flags),
          ...sizeCell('added', addedBytes, flags),
          complete: isComplete(manifest),
          warnings: warnings.length,
          pins: own.length === 0 ? null : own,
        };
      },
      { concurrency: requestsAtOnce },
    );
    context.print(rows.flat(), flags.format);
  });
}

async function listTopics(
  place: BackupDestination,
  id: string,
  flags: DestinationFlags,
  context: Context,
): Promise<void> {
  const { topics, warnings } = await place.manifest(id);
  const rows = topics.map(({ name, id, partitionCount, replicationFactor, segmentCount, sizeBytes }) => ({
    topic: name,
    id,
    partitions: partitionCount,
    replicationFactor,
    segments: segmentCount,
    ...sizeCell('size', sizeBytes, flags),
  }));
  context.print(rows, flags.format);
  for (const warning of warnings) note(context, warningText(warning));
}

export function verify(id: string | undefined, flags: DestinationFlags, context: Context): Promise<void> {
  if (id !== undefined && flags.all) throw new CommandError('specify either a backup or --all');
  return withBackups(flags, context, async (place) => {
    if ((await place.backupIds()).length === 0) throw new CommandError(`${place.objects.address} has no backup`);
    const waiting = { onWait: (text: string) => note(context, text) };
    await using _lock = await Lock.take(place.objects, 'use', undefined, waiting).catch((error: unknown) => {
      if (!isReadOnlyError(error)) throw error;
      note(context, `Reading without a lock, so a prune may remove a backup meanwhile: ${error.message}`);
      return null;
    });
    const ids = id === undefined ? (await place.backupIds()).slice(flags.all ? 0 : -1) : [await checkedId(place, id)];
    const progress = new Progress(context.streams.stderr, 'bytes read');
    const verifier = new Verifier(place, (bytes) => progress.add(bytes));
    const rows: Row[] = [];
    let hasDamage = false;
    for (const each of ids) {
      const { segmentCount, sizeBytes, faults, omissions } = await verifier.verify(each).finally(() => progress.end());
      rows.push({ id: each, segments: segmentCount, sizeBytes, faults, omissions });
      hasDamage ||= faults.length > 0;
      if (faults.length + omissions.length > 0) context.status = 1;
      if (flags.format === 'json') continue;
      const size = `${countText(segmentCount, 'segment')}, ${sizeText(sizeBytes)}`;
      const intact = `is ${omissions.length === 0 ? 'sound' : 'INCOMPLETE'}: ${size}`;
      context.say(
        `Backup ${each} ${faults.length === 0 ? intact : `is DAMAGED: ${countText(faults.length, 'fault')}`}`,
      );
      for (const fault of [...faults, ...omissions].slice(0, maxFaultsShown)) context.say(`  ${printable(fault)}`);
    }
    if (flags.format === 'json') context.print(rows, 'json');
    else if (hasDamage) context.say('`millrace backup create --full` takes a backup that shares nothing with these.');
  });
}

/** Taking the lock would create a mistyped destination, and a daily prune would then appear to succeed. */
async function requireExistingBackups({ objects }: BackupDestination): Promise<void> {
  for (const folder of Object.values(folders)) if ((await objects.list(folder, null)).objects.length > 0) return;
  throw new CommandError(`${objects.address} has no backup`);
}

export function prune(flags: DestinationFlags, context: Context): Promise<void> {
  const { keepLast, keepDaily, keepWithin: keepWithinMs, remove = [], unpin = [] } = flags;
  const isDryRun = flags.dryRun === true;
  return withBackups(flags, context, async (place) => {
    await requireExistingBackups(place);
    using signals = new CommandSignals();
    const options = { keepLast, keepDaily, keepWithinMs, remove, unpin, isDryRun, signal: signals.signal };
    const pruned = await prunePlace(place, { ...options, note: (text) => note(context, text) }).catch((error) => {
      if (!signals.signal.aborted) throw error;
      context.status = signals.status;
      return null;
    });
    if (pruned === null) return note(context, 'The prune was interrupted; the next one finishes it.');
    if (flags.format === 'json') return context.say(JSON.stringify({ ...pruned, isDryRun }, null, 2));
    const verb = isDryRun ? 'Would remove' : 'Removed';
    for (const id of pruned.removed) context.say(`${verb} backup ${id}`);
    for (const id of pruned.pinned) context.say(`Backup ${id} is kept, because a restored cluster reads it`);
    const freed = `${countText(pruned.objectCount, 'unused object')}, ${sizeText(pruned.sizeBytes)}`;
    context.say(`${verb} ${countText(pruned.removed.length, 'backup')} and ${freed}; ${pruned.keptCount} kept.`);
  });
}
