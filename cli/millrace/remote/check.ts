// `millrace remote check`.

import type { Client } from '#client/client.ts';
import { listingGaps } from '#client/listing.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { DirectoryStore } from '#engine/buckets/directory-store.ts';
import { duplicateHeartbeats } from '#engine/remote/prefix-lease.ts';
import { folders } from '#features/backup/format/destination.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import type { CommonOptions, Context } from '../context.ts';
import { type Comparison, compare, keepNeeded, repair, type Stray } from './compare.ts';
import { releaseDeletedTopics } from './deleted-topics.ts';
import { findGaps, gapText } from './gaps.ts';
import { livePartitions, type StoreOptions, viewOf, withStore } from './tier-view.ts';

export interface CheckOptions extends StoreOptions {
  readonly repair?: true;
  /** Minutes. */
  readonly olderThan: number;
}

/** A backup's segments have the same names as tiered segments. */
async function rejectBackupStore({ objects, prefix }: SegmentStore): Promise<void> {
  const whole = objects.address + prefix;
  if (!whole.endsWith(`/${folders.segments}`)) return;
  const parent = (path: string) => path.slice(0, -folders.segments.length);
  const place = objects instanceof DirectoryStore ? new DirectoryStore(parent(whole)) : objects;
  for (const folder of [folders.backups, folders.locks]) {
    if ((await place.list((place === objects ? parent(prefix) : '') + folder, null)).objects.length === 0) continue;
    throw new CommandError(`${whole} holds the segments of a backup, so nothing is removed there.`);
  }
}

/** A cluster that was started from copies of this one's disks marks its segments alike, so they look like orphans. */
async function rejectSharedStore({ objects, prefix }: SegmentStore): Promise<void> {
  const [nodeId] = (await duplicateHeartbeats(objects, prefix)).keys();
  if (nodeId === undefined) return;
  throw new CommandError(
    `Nothing was removed, because two processes have recently used ${objects.address}${prefix} as broker ${nodeId}. ` +
      'If that broker has just restarted, try again in a few minutes. Otherwise another cluster uses the same prefix.',
  );
}

/** Sets the exit status to 1 if objects are missing or orphans remain. */
export async function check(
  client: Client,
  file: string,
  options: CheckOptions & Pick<CommonOptions, 'format'>,
  context: Context,
): Promise<void> {
  const rules = { quietSinceMs: Date.now() - options.olderThan * 60_000, claimedTopicIds: new Set(options.claim) };
  await withStore(file, options, async (store) => {
    if (options.repair) await rejectBackupStore(store);
    const compared = await compare(store, () => viewOf(client), rules);
    context.reportGaps(await listingGaps(client, 'Topic'));
    const withStrays = livePartitions(
      compared.view,
      compared.strays.map(({ segment }) => segment),
    );
    const comparison = keepNeeded(compared, await findGaps(client, withStrays));
    const released = options.repair ? await releaseDeletedTopics(client, compared.view, rules.claimedTopicIds) : [];
    for (const id of rules.claimedTopicIds) {
      const count = released.filter(({ topicId }) => topicId === id).length;
      if (count > 0)
        context.streams.stderr.write(`--claim ${id}: the brokers now delete ${countText(count, 'segment')}\n`);
      if (count > 0 || comparison.strays.some(({ segment }) => segment.topicId === id)) continue;
      context.streams.stderr.write(`--claim ${printable(id)}: no unlisted object has this topic id\n`);
    }
    if (options.repair && comparison.strays.some(({ standing }) => standing === 'orphan'))
      await rejectSharedStore(store);
    if (options.repair) await repair(store, comparison);
    const address = store.objects.address + store.prefix;
    (options.format === 'json' ? printJson : printText)(address, comparison, options.repair === true, context);
    const hasOrphans = !options.repair && comparison.strays.some(({ standing }) => standing === 'orphan');
    if (hasOrphans || comparison.losses.length + comparison.gaps.length > 0) context.status = 1;
  });
}

function printJson(address: string, comparison: Comparison, isRepaired: boolean, context: Context): void {
  const { losses, strays, gaps, segmentCount, sizeBytes, busyCount } = comparison;
  const missing = losses.map(({ segment: { topic, partition, startOffset, endOffset }, keys }) => {
    return { topic, partition, startOffset, endOffset, keys };
  });
  const unlisted = strays.map(({ standing, segment: { topic, topicId }, key, sizeBytes, upload }) => {
    const isRemoved = isRepaired && standing === 'orphan';
    return { standing, topic, topicId, key, sizeBytes, isUpload: upload !== null, isRemoved };
  });
  context.say(JSON.stringify({ address, segmentCount, sizeBytes, busyCount, missing, unlisted, gaps }, null, 2));
}

/** The number of segments with missing objects listed in text output. JSON output has all of them. */
const shownLossCount = 20;

function printText(address: string, comparison: Comparison, isRepaired: boolean, context: Context): void {
  const { segmentCount, sizeBytes, busyCount, losses, strays, gaps } = comparison;
  context.say(
    `${address}: ${segmentCount} segments, ${sizeText(sizeBytes)}; ${busyCount} more are being uploaded or deleted`,
  );
  for (const { segment, keys } of losses.slice(0, shownLossCount)) {
    const { topic, partition, startOffset, endOffset } = segment;
    context.say(`missing: ${topic}-${partition}, offsets ${startOffset} to ${endOffset}: ${keys.join(', ')}`);
  }
  if (losses.length > shownLossCount)
    context.say(`missing: objects of ${losses.length - shownLossCount} more segments`);
  for (const gap of gaps.slice(0, shownLossCount)) context.say(`not listed: ${gapText(gap)}`);
  const rowOf = (group: readonly Stray[]) => ({
    finding: isRepaired && group[0].standing === 'orphan' ? 'removed' : group[0].standing,
    topic: group[0].segment.topic,
    topicId: group[0].segment.topicId,
    objects: group.filter(({ upload }) => upload === null).length,
    size: sizeText(group.reduce((sum, stray) => sum + stray.sizeBytes, 0)),
    uploads: group.filter(({ upload }) => upload !== null).length,
  });
  const groups = Map.groupBy(strays, ({ standing, segment }) => `${standing} ${segment.topic} ${segment.topicId}`);
  if (strays.length > 0) context.print([...groups.values()].map(rowOf), 'table');
  const has = (standing: Stray['standing']) => strays.some((stray) => stray.standing === standing);
  if (has('orphan') && !isRepaired)
    context.say('orphan: the cluster wrote it and no longer needs it; --repair removes it');
  if (has('needed')) context.say('needed: it may hold records that are not listed; run `millrace remote rebuild`');
  if (has('recent')) context.say('recent: not listed, but younger than --older-than');
  if (has('foreign')) {
    context.say(
      "foreign: of another cluster, of a deleted topic, or written by Apache Kafka; --claim TOPIC-ID makes it this cluster's",
    );
  }
  if (losses.length + gaps.length === 0 && !has('orphan')) context.say('Nothing is missing, and there are no orphans.');
}
