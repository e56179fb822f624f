/** `millrace mirror create` and `alter` */
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { CommandError } from '#features/common/command-error.ts';
import {
  changeMirror,
  checkNewMirror,
  createMirror,
  initialDefinition,
  requireNotStopped,
} from '#features/mirror/admin/definitions.ts';
import { creationFailure, startFailure, untilStarted } from '#features/mirror/admin/first-run.ts';
import { mirrorProblems } from '#features/mirror/admin/problems.ts';
import {
  checkKeptProperties,
  checkSameSource,
  connectSource,
  readSourceProperties,
} from '#features/mirror/setup/source.ts';
import { registryTokenKey, registryUserKey } from '#features/mirror/sync/source-connection.ts';
import type { Context } from '../context.ts';
import { givenOptions, type MirrorFlags, newMirrorOf } from './flags.ts';
import { MirrorOutput } from './report.ts';
import { showSync } from './status.ts';

export async function create(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const mirror = await newMirrorOf(command, context);
  await context.withClient(command, async (client) => {
    const source = await connectSource(client, mirror.options.bootstrapServers, mirror.properties);
    await source.client.close();
    const definition = initialDefinition(mirror.options, source.clusterId);
    await checkNewMirror(client, name, definition);
    report.unconfirmed((await createMirror(client, name, definition, mirror.properties)).unconfirmed);
    report.say(`Created mirror ${name} of cluster ${definition.sourceClusterId}.`);
    await showStart(client, name, report, creationFailure);
  });
}

export async function alter(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const flags = command.optsWithGlobals<MirrorFlags>();
  const changes = givenOptions(flags);
  // Stored properties cannot be read, so they are replaced as a whole.
  const properties = flags.sourceConfig === undefined ? undefined : await readSourceProperties(flags.sourceConfig);
  if (Object.keys(changes).length === 0 && properties === undefined) {
    throw new CommandError('Specify an option to change, or new client properties for the source with --source-config');
  }
  await context.withClient(command, async (client) => {
    const change = async (current: MirrorDefinition) => {
      requireNotStopped(name, current);
      if (properties !== undefined) await checkSameSource(client, { ...current, ...changes }, properties);
      else await checkKeptProperties(client, name, current, changes, 'Give them again with --source-config.');
      return changes;
    };
    const { definition, unconfirmed } = await changeMirror(client, name, change, properties);
    report.unconfirmed(unconfirmed);
    report.say(`Changed mirror ${name}.`);
    const hasLogin = [registryUserKey, registryTokenKey].some((key) => properties?.[key] !== undefined);
    if (properties !== undefined && definition.schemaRegistryUrl !== null && !hasLogin) {
      report.note('note: the new client properties have no credentials for the schema registry');
    }
    await showStart(client, name, report);
  });
}

export async function showStart(
  client: Client,
  name: string,
  report: MirrorOutput,
  failureOf = startFailure,
): Promise<void> {
  const started = await untilStarted(client, name, report.timeoutMs);
  const { status } = started;
  const problems = mirrorProblems(status);
  report.result({ ...status, problems });
  if (status.definition.state !== 'MIRRORING') return;
  showSync(status.sync ?? [], report);
  const failure = failureOf(started);
  report.problems(problems, failure !== null);
  if (failure !== null) throw new CommandError(failure);
  if (status.topics.length === 0) report.say('No topic is mirrored yet.');
  else if (problems.length === 0) report.say(`\`millrace mirror status ${name}\` shows the lag.`);
  if (status.definition.isReverse && problems.length === 0) {
    report.say(
      `If a partition fails because it has records that were never mirrored, run \`millrace mirror recover ${name}\`.`,
    );
  }
}
