/** `millrace mirror unfence` */
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { preparePromotion } from '#client/mirrors.ts';
import { anyOf } from '#engine/base/mirror-selection.ts';
import { CommandError } from '#features/common/command-error.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { definitionsIn, surveyBrokers } from '#features/mirror/admin/brokers.ts';
import { readMirrorStatus } from '#features/mirror/admin/status.ts';
import { matchingTopics } from '#features/mirror/admin/stopping.ts';
import { connectSource, readSourceProperties } from '#features/mirror/setup/source.ts';
import { removeMarkedFences } from '#features/mirror/sync/fence.ts';
import { topicSelection } from '#features/mirror/sync/selection.ts';
import type { Context } from '../context.ts';
import { MirrorOutput } from './report.ts';

interface UnfenceFlags {
  readonly topics?: readonly string[];
  readonly from?: string;
  readonly sourceConfig?: string;
}

export async function unfence(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const flags = command.opts<UnfenceFlags>();
  if (flags.from === undefined && flags.sourceConfig !== undefined)
    throw new CommandError('--source-config needs --from');
  await context.withClient(command, async (client) => {
    const unfenced = await (flags.from === undefined ? throughMirror : withoutMirror)(client, name, flags);
    report.result({ name, unfenced });
    report.say(
      unfenced.length === 0
        ? 'The source has no fence on these topics.'
        : `Removed the fence of ${namesText(unfenced)} at the source.`,
    );
  });
}

async function throughMirror(client: Client, name: string, { topics }: UnfenceFlags): Promise<readonly string[]> {
  const { definition, coordinator, locations, fencedTopics } = await readMirrorStatus(client, name);
  if (topics !== undefined) {
    // A coordinator that has not read the mirror's state reports no locations.
    const selected = (await client.admin.topics()).filter(topicSelection(definition));
    matchingTopics(name, topics, [...Object.values(locations.topics).flat(), ...fencedTopics, ...selected]);
  }
  const request = { mirror: name, fencesProducers: false, quietMs: 0, topics, removesFence: true };
  const { unfenced, blockers } = await preparePromotion(client, coordinator, request);
  if (unfenced === undefined) throw new CommandError(`The fence was not removed: ${printable(blockers.join(' '))}`);
  return unfenced;
}

/** Fences do not name their mirror, so the topics must be given. */
async function withoutMirror(client: Client, name: string, { topics, from, sourceConfig }: UnfenceFlags) {
  if (topics === undefined) throw new CommandError("--from needs --topics, such as 'orders.*' or '.*'");
  if (definitionsIn(await surveyBrokers(client)).has(name))
    throw new CommandError(`Mirror ${name} exists, and knows its source, so leave out --from`);
  await using source = await connectSource(client, from!, await readSourceProperties(sourceConfig));
  matchingTopics(name, topics, await source.client.admin.topics());
  return await removeMarkedFences(source.client, anyOf(topics));
}
