import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressText, parseAddresses } from '#client/addresses.ts';
import { type Client, connect } from '#client/client.ts';
import { connectSettings, jaasOf } from '#client/client-properties.ts';
import { NoResponse } from '#client/errors.ts';
import { type ConnectSettings, defaultSettings } from '#client/settings.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { CommandError, SettingsError } from './command-error.ts';
import { readPropertiesFile } from './properties-file.ts';

/** The servers that a command connects to. Exactly one field is set. */
export interface Servers {
  readonly bootstrap?: string | undefined;
  readonly bootstrapControllers?: string | undefined;
}

/** Builds client settings from `--command-config FILE` and command-line properties. Throws SettingsError. */
export function clientSettings(properties: ReadonlyMap<string, string>): ConnectSettings {
  try {
    return connectSettings(properties, () => jaasOf(properties));
  } catch (error) {
    throw error instanceof ConfigError ? new SettingsError(error.message) : error;
  }
}

export type ConnectOptions = ConnectSettings & {
  /** Receives progress messages while the command waits. */
  readonly stderr?: Writable;
  /** How long to wait for the servers to start listening. Defaults to the call timeout. */
  readonly waitMs?: number | undefined;
};

/**
 * Connects using an optional properties file. Waits for the servers to listen, because scripts often use a broker right
 * after starting it. Throws SettingsError, or CommandError if nothing responds.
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
      if (settings.tls === undefined) await refuseTlsServers(settings, error, isFirst);
      if (!isRetriableConnectError(error) || performance.now() + pauseMs > endMs) throw new CommandError(error.message);
      if (isFirst) stderr?.write(`${error.message}; waiting up to ${waitMs / 1000} s\n`);
      await sleep(pauseMs);
    }
  }
}

const probeTimeoutMs = 2000;

/**
 * A TLS listener closes a plaintext connection, but so does a proxy whose broker is still starting, which is worth
 * waiting for. A handshake tells them apart. Throws SettingsError.
 */
async function refuseTlsServers(settings: ConnectSettings, { reason }: NoResponse, isFirst: boolean): Promise<void> {
  const servers = settings.bootstrapControllers ?? settings.bootstrap;
  const addresses = servers === undefined ? [] : parseAddresses(servers);
  // The error is that of one server, which may be the only one that is down.
  const mayHideOthers = isFirst && addresses.length > 1;
  if (reason !== 'disconnected' && reason !== 'malformed' && !mayHideOthers) return;
  const { probeTls } = await import('./probe-tls.ts');
  const certificates = await Promise.all(addresses.map((address) => probeTls(address, probeTimeoutMs)));
  const secured = addresses.find((_, at) => certificates[at] !== null);
  if (secured === undefined) return;
  throw new SettingsError(
    `${addressText(secured)} expects TLS, but this command connects without it. Pass client properties with ` +
      'security.protocol=SSL or SASL_SSL in --command-config. For a cluster from `millrace init`, run ' +
      "`. cluster/admin/env.sh` on the machine that has that folder, and use the nodes' host names.",
  );
}

/** The backoff between connection attempts. */
const pauseMs = 250;

/** Retrying is pointless if the host name does not resolve or the server is not a Kafka broker. */
function isRetriableConnectError(error: NoResponse): boolean {
  const cause = error.cause as NodeJS.ErrnoException | undefined;
  return error.reason !== 'malformed' && error.reason !== 'insecure' && cause?.syscall !== 'getaddrinfo';
}

/**
 * How long to wait for a broker at a terminal: short enough to fail quickly, but long enough for a node to start.
 * Scripts wait for the full call timeout.
 */
const waitAtTerminalMs = 10_000;

/** How long to wait for a broker. Returns undefined if the client's call timeout applies. */
export function waitMsFor(seconds: number | undefined, stderr: object): number | undefined {
  if (seconds !== undefined) return Math.round(1000 * seconds);
  return 'isTTY' in stderr && stderr.isTTY === true ? waitAtTerminalMs : undefined;
}
