/** Connects the CLI to a mirror's source cluster, with the same client properties that the brokers use. */
import { isError } from '#client/call-leaders.ts';
import { type Client, connect } from '#client/client.ts';
import { trimmed } from '#client/client-properties.ts';
import { NoResponse } from '#client/errors.ts';
import type { ClientProperties, MirrorDefinition } from '#engine/base/mirror.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { CommandError, SettingsError } from '../../common/command-error.ts';
import { readPropertiesFile } from '../../common/properties-file.ts';
import { type MirrorOptions, needsProperties } from '../admin/definitions.ts';
import { portableProperties, registryUserKey, sourceSettings } from '../sync/source-connection.ts';

/** Kafka 2.1 added leader epochs to Fetch. */
const minFetchVersion = 10;

/** Throws SettingsError. */
export async function readSourceProperties(file: string | undefined): Promise<ClientProperties> {
  return file === undefined ? {} : storedProperties(readPropertiesFile(file), file);
}

/** Throws SettingsError. */
export async function storedProperties(given: ReadonlyMap<string, string>, origin: string): Promise<ClientProperties> {
  try {
    const properties = await portableProperties(Object.fromEntries(trimmed(given)));
    sourceSettings('', properties);
    return properties;
  } catch (error) {
    throw error instanceof ConfigError ? new SettingsError(`${origin}: ${error.message}`) : error;
  }
}

/** Mirror definitions and the process list are readable, so the URL must have no credentials. Throws CommandError. */
export function registryUrlOf(text: string): string {
  const parsed = URL.parse(text);
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
    throw new CommandError('The schema registry must be a URL such as http://registry.example.com:8081');
  }
  if (parsed.username + parsed.password === '') return `${parsed.origin}${parsed.pathname.replace(/\/+$/, '')}`;
  throw new CommandError(
    `The schema registry's user and password belong in source-config, as ${registryUserKey}=USER:PASSWORD, because others can read the URL`,
  );
}

export interface SourceCluster extends AsyncDisposable {
  readonly client: Client;
  readonly clusterId: string;
  readonly versions: ApiVersionsResponse;
}

/** Throws CommandError if the source cannot be reached, is this cluster, or is too old. */
export async function connectSource(
  own: Client,
  servers: string,
  properties: ClientProperties,
): Promise<SourceCluster> {
  const ownId = (await own.call(apiKey.Metadata, { topics: [] })).clusterId;
  let client: Client | undefined;
  try {
    client = await connect(sourceSettings(servers, properties));
    const versions = await client.call(apiKey.ApiVersions, {
      clientSoftwareName: 'millrace',
      clientSoftwareVersion: '1',
    });
    if (maxVersionOf(versions, apiKey.Fetch) < minFetchVersion) {
      throw new CommandError(
        `The source at ${servers} is older than Kafka 2.1, or like Azure Event Hubs lacks version ${minFetchVersion} of Fetch, and cannot be mirrored`,
      );
    }
    const { clusterId } = await client.call(apiKey.Metadata, { topics: [] });
    if (clusterId === null)
      throw new CommandError(`The source at ${servers} has no cluster ID, and cannot be mirrored`);
    if (clusterId === ownId) {
      throw new CommandError(
        `The source at ${servers} has the ID of this cluster, ${ownId}; a cluster cannot mirror itself`,
      );
    }
    const source = client;
    return { client, clusterId, versions, [Symbol.asyncDispose]: () => source.close() };
  } catch (error) {
    await client?.close();
    if (!isError(error) && !(error instanceof KeyStoreError)) throw error;
    const isRefused = error instanceof NoResponse && ['disconnected', 'malformed'].includes(error.reason);
    const hint = isRefused ? '\nIf it needs TLS or SASL, pass its client properties with --source-config.' : '';
    throw new CommandError(`Cannot connect to the source at ${servers}: ${error.message}${hint}`);
  }
}

/** Throws CommandError unless these properties reach the cluster that the mirror has copied so far. */
export async function checkSameSource(client: Client, next: MirrorDefinition, properties: ClientProperties) {
  await using source = await connectSource(client, next.bootstrapServers, properties);
  requireSameSource(source, next);
}

export function requireSameSource(source: SourceCluster, next: MirrorDefinition): void {
  if (source.clusterId === next.sourceClusterId) return;
  const found = `${next.bootstrapServers} is cluster ${source.clusterId}`;
  throw new CommandError(`${found}, but the source of the mirror is cluster ${next.sourceClusterId}`);
}

/**
 * Throws CommandError if the stored client properties cannot be kept after an address change. `remedy` explains how to
 * supply them.
 */
export async function checkKeptProperties(
  client: Client,
  name: string,
  current: MirrorDefinition,
  changes: Partial<MirrorOptions>,
  remedy: string,
): Promise<void> {
  if (await needsProperties(client, name, current, changes)) {
    throw new CommandError(
      `Mirror ${name} was not changed: its stored client properties may hold credentials, which are never sent to a new address. ${remedy}`,
    );
  }
}

/** -1 if the broker does not serve the API. */
export function maxVersionOf({ apiKeys }: ApiVersionsResponse, key: number): number {
  return apiKeys.find((range) => range.apiKey === key)?.maxVersion ?? -1;
}
