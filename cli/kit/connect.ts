import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '../../client/client.ts';
import { connectSettings, jaasOf } from '../../client/client-properties.ts';
import { NoResponse } from '../../client/errors.ts';
import { type ConnectSettings, defaultSettings } from '../../client/settings.ts';
import { KeyStoreError } from '../../engine/io/tls/store-error.ts';
import { ConfigError } from '../../engine/metadata/config/types.ts';
import { CommandError, SettingsError } from './command-error.ts';
import { readPropertiesFile } from './properties-file.ts';

/** The servers that a command talks to: one of the two. */
export interface Servers {
  readonly bootstrap?: string | undefined;
  readonly bootstrapControllers?: string | undefined;
}

/** Settings of a client, as `--command-config FILE` and properties on the command line give them. Throws SettingsError. */
export function clientSettings(properties: ReadonlyMap<string, string>): ConnectSettings {
  try {
    return connectSettings(properties, () => jaasOf(properties));
  } catch (error) {
    throw error instanceof ConfigError ? new SettingsError(error.message) : error;
  }
}

export type ConnectOptions = ConnectSettings & {
  /** For texts that users see while a command waits. */
  readonly stderr?: Writable;
  /** How long servers that do not listen yet are waited for. By default as long as a call may take. */
  readonly waitMs?: number | undefined;
};

/**
 * Connects with the settings of a properties file, if one is named. Servers that do not listen yet are waited for,
 * because scripts start a broker and use it in the next line. Throws SettingsError, or CommandError if nothing
 * responds.
 */
export async function connectTo(
  { bootstrap, bootstrapControllers }: Servers,
  configFile?: string,
  { stderr, waitMs: givenWaitMs, ...more }: ConnectOptions = {},
): Promise<Client> {
  const properties = configFile === undefined ? new Map<string, string>() : readPropertiesFile(configFile);
  const settings: ConnectSettings = {
    clientId: 'adminclient-1',
    ...clientSettings(properties),
    ...more,
    ...(bootstrap === undefined ? {} : { bootstrap }),
    ...(bootstrapControllers === undefined ? {} : { bootstrapControllers }),
  };
  const waitMs = givenWaitMs ?? settings.callTimeoutMs ?? defaultSettings.callTimeoutMs;
  const endMs = performance.now() + waitMs;
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await connect(settings);
    } catch (error) {
      if (error instanceof RangeError || error instanceof KeyStoreError) throw new SettingsError(error.message);
      if (!(error instanceof NoResponse)) throw error;
      if (!mayListenSoon(error) || performance.now() + pauseMs > endMs) throw new CommandError(error.message);
      if (isFirst) stderr?.write(`${error.message}; waiting up to ${waitMs / 1000} s\n`);
      await sleep(pauseMs);
    }
  }
}

/** Between two attempts at servers that do not listen yet. */
const pauseMs = 250;

/** A name that is not known will hardly become known, and what is no Kafka broker will hardly become one. */
function mayListenSoon(error: NoResponse): boolean {
  const cause = error.cause as NodeJS.ErrnoException | undefined;
  return error.reason !== 'malformed' && error.reason !== 'insecure' && cause?.syscall !== 'getaddrinfo';
}
