/** Converts the flags of `check`, `create` and `alter` into mirror options and client properties. */
import type { Command } from 'commander';
import { isError } from '#client/call-leaders.ts';
import { connect } from '#client/client.ts';
import type { ClientProperties } from '#engine/base/mirror.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { MirrorOptions } from '#features/mirror/admin/definitions.ts';
import { defaultOptions } from '#features/mirror/setup/options.ts';
import { readSourceProperties, registryUrlOf } from '#features/mirror/setup/source.ts';
import type { CommonOptions, Context } from '../context.ts';

/** `false` comes from the `--no-` flags of `alter`. */
export interface MirrorFlags extends CommonOptions {
  readonly from?: string;
  readonly sourceConfig?: string;
  readonly topics?: readonly string[];
  readonly excludeTopics?: readonly string[];
  readonly groups?: readonly string[];
  readonly excludeGroups?: readonly string[];
  readonly excludeConfigs?: readonly string[];
  readonly acls?: boolean;
  readonly schemas?: string | false;
  readonly throttle?: number | false;
  readonly replicationFactor?: number | false;
  readonly refreshInterval?: number;
  readonly reverse?: true;
  readonly startTime?: number | false;
  readonly localRetention?: number | false;
}

/** Only the options that were given. Throws CommandError. */
export function givenOptions(flags: MirrorFlags): Partial<MirrorOptions> {
  if (flags.topics?.length === 0) throw new CommandError("--topics needs a pattern, such as 'orders.*' or '.*'");
  const orNull = <T>(value: T | false): T | null => (value === false ? null : value);
  const options: Record<keyof MirrorOptions, unknown> = {
    bootstrapServers: flags.from,
    topicsInclude: flags.topics,
    topicsExclude: flags.excludeTopics,
    groupsInclude: flags.groups,
    groupsExclude: flags.excludeGroups,
    topicPropertiesExclude: flags.excludeConfigs,
    copiesAcls: flags.acls,
    schemaRegistryUrl: typeof flags.schemas === 'string' ? registryUrlOf(flags.schemas) : orNull(flags.schemas),
    throttledRate: orNull(flags.throttle),
    replicationFactor: orNull(flags.replicationFactor),
    refreshIntervalMs: flags.refreshInterval,
    isReverse: flags.reverse,
    startTimeMs: orNull(flags.startTime),
    localRetentionBytes: orNull(flags.localRetention),
  };
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}

export interface NewMirror {
  readonly options: MirrorOptions;
  readonly properties: ClientProperties;
}

/** Throws CommandError. */
export async function newMirrorOf(command: Command, context: Context): Promise<NewMirror> {
  const flags = command.optsWithGlobals<MirrorFlags>();
  const options = { ...defaultOptions, bootstrapServers: '', topicsInclude: [], ...givenOptions(flags) };
  const file = flags.sourceConfig ?? (await claimCommandConfig(command, context));
  return { options, properties: await readSourceProperties(file) };
}

/**
 * `--command-config` normally applies to the destination cluster. If that cluster accepts unconfigured clients and
 * there is no `--source-config`, the file must be meant for the source.
 */
async function claimCommandConfig(command: Command, context: Context): Promise<string | undefined> {
  const { commandConfig, server } = command.optsWithGlobals<CommonOptions>();
  // The variable was not set for this command, so its credentials must not be sent to another cluster.
  if (commandConfig === undefined || command.getOptionValueSourceWithGlobals('commandConfig') === 'env')
    return undefined;
  try {
    await (await connect({ bootstrap: server, clientId: 'millrace-cli', requestTimeoutMs: 10_000 })).close();
  } catch (error) {
    if (isError(error) || error instanceof RangeError) return undefined;
    throw error;
  }
  command.parent!.parent!.setOptionValue('commandConfig', undefined);
  context.streams.stderr.write(`note: ${server} needs no client properties, so ${commandConfig} is for the source\n`);
  return commandConfig;
}
