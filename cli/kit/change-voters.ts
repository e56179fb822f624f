import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { listenerName, parseEndpoints } from '#engine/metadata/config/listeners.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { isUuid } from '#engine/protocol/uuid.ts';
import { decodeMetaProperties, MetaPropertiesError, metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { endpointText } from './endpoint-text.ts';

const timeoutMs = 60_000;

interface Controller {
  readonly id: number;
  readonly directoryId: string;
  readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

/** Adds the controller that `properties` configures, and returns a summary. Throws KafkaError or CommandError. */
export async function addController(
  client: Client,
  properties: ReadonlyMap<string, string>,
  isDryRun: boolean,
): Promise<string> {
  const { id, directoryId, listeners } = configuredController(properties);
  if (!isDryRun) {
    const request = { clusterId: null, timeoutMs, voterId: id, voterDirectoryId: directoryId, listeners };
    const response = await client.call(apiKey.AddRaftVoter, request, { controller: true, timeoutMs });
    throwIfError(response.errorCode, 'AddRaftVoter', response.errorMessage);
  }
  const endpoints = listeners.map(({ name, host, port }) => endpointText(name, host, port)).join(', ');
  const done = isDryRun ? 'DRY RUN of adding' : 'Added';
  return `${done} controller ${id} with directory id ${directoryId} and endpoints: ${endpoints}`;
}

/** Throws CommandError. */
function configuredController(properties: ReadonlyMap<string, string>): Controller {
  const wrong = (what: string) => new CommandError(`${what}. Is this a valid controller configuration file?`);
  const id = Number(properties.get('node.id') ?? Number.NaN);
  if (!Number.isSafeInteger(id)) throw wrong('node.id not found in configuration file');
  if (id < 0) throw wrong('node.id was negative in configuration file');
  if (!(properties.get('process.roles') ?? '').includes('controller')) {
    throw wrong("process.roles did not contain 'controller' in configuration file");
  }
  const logs = properties.get('log.dirs') ?? properties.get('log.dir');
  const directory = properties.get('metadata.log.dir') ?? logs?.split(',')[0]?.trim();
  if (directory === undefined) throw wrong('Neither metadata.log.dir nor log.dirs were found');
  const names = properties.get('controller.listener.names');
  if (names === undefined) throw wrong('controller.listener.names was not found');
  return { id, directoryId: directoryIdOf(directory), listeners: listenersOf(properties, names.split(',')) };
}

function directoryIdOf(directory: string): string {
  const path = join(directory, metaPropertiesFileName);
  try {
    const { directoryId } = decodeMetaProperties(readFileSync(path));
    if (directoryId !== null) return directoryId;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (!(error instanceof MetaPropertiesError) && code === undefined) throw error;
    throw new CommandError(`Unable to read meta.properties from ${directory}: ${(error as Error).message}`);
  }
  throw new CommandError(`No directory id found in ${directory}`);
}

/** The advertised endpoints: `advertised.listeners` takes precedence over `listeners`. */
function listenersOf(properties: ReadonlyMap<string, string>, names: readonly string[]): Controller['listeners'] {
  const entries = ['listeners', 'advertised.listeners'].flatMap((key) => {
    return (properties.get(key) ?? '')
      .split(',')
      .map((entry) => entry.trim())
      .filter((entry) => entry !== '');
  });
  const last = new Map(entries.map((entry) => [listenerName(entry), entry]));
  return names.map((each) => {
    const name = each.trim().toUpperCase();
    const entry = last.get(name);
    if (entry === undefined) throw new CommandError(`Cannot find information about controller listener name: ${name}`);
    try {
      const [endpoint] = parseEndpoints([entry], new Map([[name, 'PLAINTEXT']]), true);
      return { name, host: endpoint!.host === '' ? 'localhost' : endpoint!.host, port: endpoint!.port };
    } catch (error) {
      if (error instanceof ConfigError) throw new CommandError(error.message);
      throw error;
    }
  });
}

export interface Removal {
  readonly id: number;
  readonly directoryId: string;
  readonly isDryRun: boolean;
  /** Also unregisters the controller. */
  readonly unregisters: boolean;
}

/** Yields a line per completed step. Throws KafkaError or CommandError. */
export async function* removeController(client: Client, removal: Removal): AsyncGenerator<string> {
  const { id, directoryId, isDryRun, unregisters } = removal;
  if (id < 0) throw new CommandError(`Invalid negative --controller-id: ${id}`);
  if (!isUuid(directoryId)) {
    throw new CommandError(`Failed to parse --controller-directory-id: ${directoryId} is not a base64-encoded UUID`);
  }
  if (!isDryRun) await removeVoter(client, removal);
  yield `${isDryRun ? 'DRY RUN of removing' : 'Removed'} KRaft controller ${id} with directory id ${directoryId}`;
  if (!unregisters) return;
  if (!isDryRun) await unregisterRemoved(client, id);
  yield `${isDryRun ? 'DRY RUN of unregistering' : 'Unregistered'} KRaft controller ${id}`;
}

const notAVoterErrors: ReadonlySet<number> = new Set([errorCode.UNSUPPORTED_VERSION, errorCode.VOTER_NOT_FOUND]);

async function removeVoter(client: Client, { id, directoryId, unregisters }: Removal): Promise<void> {
  const request = { clusterId: null, voterId: id, voterDirectoryId: directoryId };
  const response = await client.call(apiKey.RemoveRaftVoter, request, { controller: true, timeoutMs });
  if (unregisters && notAVoterErrors.has(response.errorCode)) {
    throw partialRemovalError(
      `Failed to remove KRaft voter ${id}`,
      id,
      new KafkaError(response.errorCode, '', response.errorMessage),
    );
  }
  throwIfError(response.errorCode, 'RemoveRaftVoter', response.errorMessage);
}

async function unregisterRemoved(client: Client, id: number): Promise<void> {
  try {
    await unregisterController(client, id);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw partialRemovalError(`Failed to unregister controller ${id}`, id, error);
  }
}

function partialRemovalError(what: string, id: number, { text }: KafkaError): CommandError {
  const next = `run \`kafka-cluster.sh unregister-controller --id ${id}\``;
  return new CommandError(`${what}: ${text}. To unregister the controller from the cluster, ${next}.`);
}

/** Throws KafkaError. */
export async function unregisterController(client: Client, controllerId: number): Promise<void> {
  const response = await client.call(apiKey.UnregisterController, { controllerId }, { controller: true });
  throwIfError(response.errorCode, `controller ${controllerId}`, response.errorMessage);
}
