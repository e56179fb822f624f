/** The command line of `kafka-console-share-consumer.sh`. */
import type { ConnectSettings } from '#client/settings.ts';
import type { ShareConsumerSettings } from '#client/share/consumer.ts';
import { requireAddresses } from '../../kit/bootstrap-addresses.ts';
import { shareSettings } from '../../kit/client-settings.ts';
import { requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../../kit/option-program.ts';
import { fileAndValues } from '../../kit/property-values.ts';
import { rejectBothNames, valuesOf, warnOfOldNames } from '../../kit/renamed-options.ts';
import { toolSettings } from '../../kit/tool-connection.ts';
import { namedGroup, type PrintOptions, printOptions, printOptionsOf, renamedInBoth } from './common-options.ts';

export interface ShareConsumerOptions extends PrintOptions {
  readonly bootstrap: string;
  readonly connect: ConnectSettings;
  readonly consumer: ShareConsumerSettings;
  readonly acknowledgement: 'accept' | 'release' | 'reject';
  readonly rejectsErrors: boolean;
}

const renamed = { ...renamedInBoth, config: { old: 'consumer-config', now: 'command-config' } } as const;
/** The default group ID and client ID. */
const defaultName = 'console-share-consumer';

const program: OptionProgram = {
  summary: 'Print the records of a topic as a member of a share group, and accept them.',
  options: [
    requiredBootstrapServer,
    { name: 'topic', value: 'name', help: 'The topic to read. Required.' },
    { name: 'group', value: 'id', help: `The share group; ${defaultName} by default.` },
    { name: 'release', help: 'Release each record, so that it is delivered again.' },
    { name: 'reject', help: 'Reject each record, so that it is never delivered again.' },
    { name: 'reject-message-on-error', help: 'Reject a record that cannot be printed, and continue.' },
    ...printOptions,
    ...Object.values(renamed).map(({ old }) => ({ name: old, value: 'value' })),
  ],
};

/** Throws CommandError and TextRequested. */
export function parseShareConsumerOptions(
  parameters: readonly string[],
  say: (line: string) => void,
): ShareConsumerOptions {
  const parsed = parseOptionProgram(program, parameters);
  if (!parsed.has('topic')) throw new OptionError('--topic is a required argument');
  requireOptions(parsed, 'bootstrap-server');
  if (parsed.has('reject') && parsed.has('release')) {
    throw new OptionError('At most one of --reject and --release may be specified.');
  }
  for (const { old, now } of [renamed.property, renamed.config]) rejectBothNames(parsed, old, now);
  warnOfOldNames(parsed, [renamed.property, renamed.config], 'Option', say);
  const properties = fileAndValues(valuesOf(parsed, renamed.config)[0], valuesOf(parsed, renamed.property));
  const group = namedGroup(parsed, renamed.config) ?? defaultName;
  return {
    ...printOptionsOf(parsed, say),
    bootstrap: requireAddresses(parsed.value('bootstrap-server')),
    connect: { clientId: defaultName, ...toolSettings(properties) },
    consumer: shareSettings(properties, group, parsed.value('topic')!),
    acknowledgement: (['reject', 'release'] as const).find((name) => parsed.has(name)) ?? 'accept',
    rejectsErrors: parsed.has('reject-message-on-error'),
  };
}
