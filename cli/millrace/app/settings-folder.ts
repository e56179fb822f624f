/** The folder with an application's settings. */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import type { CommonOptions, Context } from '../context.ts';
import { ignoredByGit, writeNewFolder } from '../secret-files.ts';
import {
  type ClientAccess,
  connectSettings,
  javaSettings,
  kafkajsSettings,
  librdkafkaSettings,
  registrySettings,
} from './client-texts.ts';
import type { AppConnection } from './connection.ts';

interface AppAccess extends ClientAccess, AppConnection {
  /** The group of the Connect cluster that the user runs. */
  readonly connectGroup: string | undefined;
}

const trustStoreName = 'authority.pem';

/** Writes the settings before `work` makes them valid, so that a folder that cannot be written changes nothing. */
export async function withSettings(
  access: AppAccess,
  options: CommonOptions & { readonly out?: string },
  context: Context,
  work: () => Promise<void>,
): Promise<void> {
  const folder = options.out ?? access.user;
  const trustStorePath = resolve(folder, trustStoreName);
  if (/[\r\n]/.test(trustStorePath)) throw new CommandError('librdkafka cannot read a path with a line break.');
  const settings = {
    'java.properties': javaSettings(access),
    'librdkafka.properties': librdkafkaSettings(access, trustStorePath),
    'kafkajs.json': kafkajsSettings(access),
    ...(access.registries.length > 0 && { 'registry.properties': registrySettings(access, access.registries) }),
    ...(access.connectGroup !== undefined && { 'connect.properties': connectSettings(access, access.connectGroup) }),
  };
  const trusted = access.tls?.trusted;
  const contents = { ...ignoredByGit, ...settings, ...(trusted && { [trustStoreName]: trusted }) };
  writeNewFolder(folder, contents, 'Choose another with --out.');
  try {
    await work();
  } catch (error) {
    rmSync(folder, { recursive: true });
    throw error;
  }
  const files = Object.entries(settings).map(([name, text]) => [join(folder, name), text]);
  if (options.format === 'json')
    context.say(JSON.stringify({ user: access.user, files: Object.fromEntries(files) }, null, 2));
  else context.streams.stdout.write(files.map(([path, text]) => `# ${path}\n${text}`).join('\n'));
}
