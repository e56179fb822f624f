/** Connection options, shared by both command-line parsers. */
import type { Servers } from '#features/common/connect.ts';

export const bootstrapServer = {
  name: 'bootstrap-server',
  value: 'host:port',
  help: 'Brokers to connect to, separated by commas.',
} as const;

export const requiredBootstrapServer = { ...bootstrapServer, help: `${bootstrapServer.help} Required.` } as const;

export const commandConfig = {
  name: 'command-config',
  value: 'file',
  help: 'A file of client properties.',
} as const;

/** Throws OptionError for an option that is given twice. */
export function serversOf(given: { value(name: string): string | undefined }): Servers {
  return { bootstrap: given.value('bootstrap-server'), bootstrapControllers: given.value('bootstrap-controller') };
}
