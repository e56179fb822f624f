/** `millrace mirror pause`, `resume` and `delete` */
import type { Command } from 'commander';
import { isTopicStopped, type MirrorDefinition } from '#engine/base/mirror.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { changeMirror, removeMirror, requireNotStopped, setMirrorState } from '#features/mirror/admin/definitions.ts';
import { startFailure } from '#features/mirror/admin/first-run.ts';
import { remainingFenceText } from '#features/mirror/admin/problems.ts';
import { readMirrorStatus } from '#features/mirror/admin/status.ts';
import { matchingTopics, resumingTopics } from '#features/mirror/admin/stopping.ts';
import { checkDeleteAccess, deleteTopics, readOnlyTopics } from '#features/mirror/admin/topics.ts';
import { topicSelection } from '#features/mirror/sync/selection.ts';
import type { Context } from '../context.ts';
import { showStart } from './create.ts';
import { MirrorOutput } from './report.ts';

export const pause = (command: Command, context: Context) => setState(command, context, 'PAUSED');

export function resume(command: Command, context: Context): Promise<void> {
  const { topics } = command.opts<{ topics?: string[] }>();
  return topics === undefined ? setState(command, context, 'MIRRORING') : resumeTopics(command, context, topics);
}

async function resumeTopics(command: Command, context: Context, patterns: readonly string[]): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  await context.withClient(command, async (client) => {
    const { definition } = await readMirrorStatus(client, name);
    requireNotStopped(name, definition);
    if (definition.state === 'PAUSED')
      throw new CommandError(`Mirror ${name} is paused; resume it without --topics first`);
    const known = [...(await client.admin.topics()), ...(definition.stoppedTopics ?? [])];
    const names = matchingTopics(name, patterns, known.filter(topicSelection(definition)));
    await report.confirm(
      `Make ${countText(names.length, 'topic')} read-only, and mirror them again (${namesText(names)})?`,
    );
    report.unconfirmed((await changeMirror(client, name, (current) => resumingTopics(current, names))).unconfirmed);
    await showStart(client, name, report, (started) => {
      const missing = new Set(names).difference(new Set(started.status.topics.map(({ topic }) => topic)));
      return (
        startFailure(started) ??
        (missing.size === 0 ? null : `Mirror ${name} cannot continue ${namesText([...missing])}.`)
      );
    });
  });
}

async function setState(command: Command, context: Context, state: 'PAUSED' | 'MIRRORING'): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const { unconfirmed } = await context.withClient(command, (client) => setMirrorState(client, name, state));
  report.result({ name, state, unconfirmed });
  report.say(`Mirror ${name} is ${state === 'PAUSED' ? 'paused' : 'running'}.`);
  report.unconfirmed(unconfirmed);
}

export async function remove(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const deletesTopics = command.opts<{ deleteTopics?: true }>().deleteTopics === true;
  const requireWritable = (topics: readonly string[]): void => {
    if (topics.length === 0) return;
    const ways = `\`millrace mirror promote ${name}\` or \`failover\` makes them writable, and --delete-topics deletes them`;
    throw new CommandError(`Mirror ${name} has read-only topics (${namesText(topics)}). ${ways}.`);
  };
  await context.withClient(command, async (client) => {
    const status = await readMirrorStatus(client, name);
    const shown = status.topics.map(({ topic }) => topic);
    if (!deletesTopics) requireWritable(shown);
    else if (shown.length > 0) {
      await checkDeleteAccess(client, shown);
      await report.confirm(`Delete ${countText(shown.length, 'topic')} with all records (${namesText(shown)})?`);
    }
    const stop = (current: MirrorDefinition) => {
      // A topic is stopped by either a cutover or a deletion, and the other operation then skips it.
      const opening = shown.filter((topic) => isTopicStopped(current, topic));
      const isCutover =
        current.stoppedBy !== 'delete' && (current.stoppedBy !== undefined || current.state !== 'STOPPED');
      if (isCutover && opening.length > 0) {
        throw new CommandError(
          `Nothing was deleted, because a cutover of ${namesText(opening)} has begun. Finish it, or use \`millrace topic delete\``,
        );
      }
      return current.state === 'STOPPED' ? null : ({ state: 'STOPPED', stoppedBy: 'delete' } as const);
    };
    report.unconfirmed((await changeMirror(client, name, stop)).unconfirmed);
    // The coordinator may have created more topics before it stopped.
    const topics = await readOnlyTopics(client, name);
    const deletedTopics = topics.map((topic) => topic.name);
    if (!deletesTopics) requireWritable(deletedTopics);
    await deleteTopics(client, topics);
    await removeMirror(client, name);
    report.result({ name, deletedTopics });
    report.say(`Deleted mirror ${name}${topics.length === 0 ? '' : ` and ${countText(topics.length, 'topic')}`}.`);
    report.say(
      'Its client properties stay in old segments of the metadata log, so revoke its credentials at the source unless another mirror needs them.',
    );
    if (status.fencedTopics.length > 0) report.tell(remainingFenceText(status));
  });
}
