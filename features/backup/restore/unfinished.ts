/** The topics that a restore has created and not opened yet. */
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Diagnostic } from '../../common/diagnostic.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { abbreviateList } from '../../common/text/names-text.ts';
import { timeText } from '../../common/text/time.ts';
import { readMark } from './progress-mark.ts';

/** Maps each non-internal topic to its `restoreKey` value, which is empty unless the topic is being restored. */
export async function restoreMarks(client: Client): Promise<Map<string, string>> {
  const names = (await client.admin.listTopics()).visible.filter((each) => !each.isInternal).map(({ name }) => name);
  const marks = new Map<string, string>();
  for (const piece of inChunks(names.filter((name) => !name.startsWith('__remote_log_')))) {
    const configurationKeys = [restoreKey];
    const resources = piece.map((resourceName) => ({
      resourceType: resourceType.topic,
      resourceName,
      configurationKeys,
    }));
    for (const { resourceName, configs } of (await client.call(apiKey.DescribeConfigs, { resources })).results) {
      marks.set(resourceName, configs[0]?.value ?? '');
    }
  }
  return marks;
}

/** Returns a warning for each running or interrupted restore, based on the topics that the user may describe. */
export async function unfinishedRestores(client: Client): Promise<Diagnostic[]> {
  const closed = [...(await restoreMarks(client))].filter(([, text]) => text !== '');
  return [...Map.groupBy(closed, ([, text]) => sourceText(text))].map(([source, topics]) => ({
    what: `The restore of ${abbreviateList(topics.map(([name]) => name).sort())} from ${source} is not finished. Clients cannot use these topics, and backups leave them out.`,
    advice: 'If `millrace backup restore` is no longer running, run the same command again, or delete the topics.',
  }));
}

function sourceText(text: string): string {
  const mark = readMark(text);
  if (mark === null) return JSON.stringify(text);
  return `backup ${mark.backupId}${mark.atMs === null ? '' : ` (--at ${timeText(mark.atMs)})`}`;
}
