/** `bin/kafka-acls.sh`: shows and changes access control lists. */
import type { Writable } from 'node:stream';
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclAny } from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isConfirmed } from '#features/common/confirm.ts';
import type { Streams } from '#features/common/streams.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { OptionError, type ParsedOptions } from '../kit/option-parser.ts';
import { parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import {
  type AclEntry,
  entryText,
  principalOf,
  program,
  type Resource,
  readAction,
  readEntries,
  readResources,
  resourceText,
} from './acls/options.ts';

export const run: Command = async (parameters, streams) => {
  const options = parseOptionProgram(program, parameters);
  const { stdout, stderr } = streams;
  const action = readAction(options);
  const servers = serversOf(options);
  try {
    const entries = action === 'list' ? null : readEntries(options, action);
    await using client = await connectTool(servers, options.value('command-config'), { stderr });
    if (entries === null) await list(client, options, stdout);
    else if (action === 'add') await add(client, entries, stdout);
    else await remove(client, entries, options.has('force'), streams);
    return 0;
  } catch (error) {
    if (error instanceof OptionError) throw error;
    const isKnown = error instanceof KafkaError || error instanceof NoResponse;
    if (!isKnown && !(error instanceof CommandError)) throw error;
    stdout.write(`Error while executing ACL command: ${isKnown ? thrownText(error) : error.message}\n`);
    return 1;
  }
};

function entriesText(entries: readonly AclEntry[]): string {
  return entries.map((entry) => `\t${entryText(entry)}`).join('\n');
}

async function add(client: Client, all: ReadonlyMap<Resource, readonly AclEntry[]>, stdout: Writable): Promise<void> {
  for (const [resource, entries] of all) {
    stdout.write(`Adding ACLs for resource \`${resourceText(resource)}\`: \n ${entriesText(entries)}\n\n`);
    const { patternType: resourcePatternType, ...named } = resource;
    const creations = entries.map((entry) => ({ ...named, resourcePatternType, ...entry }));
    const { results } = await client.call(apiKey.CreateAcls, { creations }, { controller: true });
    for (const { errorCode, errorMessage } of results) throwIfError(errorCode, 'CreateAcls', errorMessage);
  }
}

/** A filter for all entries of a resource, or for one of them if `entry` is given. */
function filterOf({ resourceType, resourceName, patternType }: Resource, entry?: AclEntry) {
  return {
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    patternTypeFilter: patternType,
    principalFilter: entry?.principal ?? null,
    hostFilter: entry?.host ?? null,
    operation: entry?.operation ?? aclAny,
    permissionType: entry?.permissionType ?? aclAny,
  };
}

async function remove(
  client: Client,
  all: ReadonlyMap<Resource, readonly AclEntry[]>,
  isForced: boolean,
  streams: Streams,
): Promise<void> {
  for (const [resource, entries] of all) {
    const filter = `resource filter \`${resourceText(resource)}\`? (y/n)`;
    const request =
      entries.length === 0
        ? `Are you sure you want to delete all ACLs for ${filter}`
        : `Are you sure you want to remove ACLs: \n ${entriesText(entries)}\n from ${filter}`;
    if (!isForced) {
      streams.stdout.write(`${request}\n`);
      if (!(await isConfirmed(streams.stdin))) continue;
    }
    const filters = entries.length === 0 ? [filterOf(resource)] : entries.map((entry) => filterOf(resource, entry));
    const { filterResults } = await client.call(apiKey.DeleteAcls, { filters }, { controller: true });
    for (const { errorCode, errorMessage } of filterResults) throwIfError(errorCode, 'DeleteAcls', errorMessage);
  }
}

async function list(client: Client, options: ParsedOptions, stdout: Writable): Promise<void> {
  const resources = readResources(options);
  const everything = { ...filterOf({ resourceType: aclAny, resourceName: '', patternType: aclAny }) };
  const filters =
    resources.length === 0 ? [{ ...everything, resourceNameFilter: null }] : resources.map((r) => filterOf(r));
  const found = new Map<string, readonly AclEntry[]>();
  for (const filter of filters) {
    const response = await client.call(apiKey.DescribeAcls, filter);
    throwIfError(response.errorCode, 'DescribeAcls', response.errorMessage);
    for (const { acls, ...resource } of response.resources) found.set(resourceText(resource), acls);
  }
  const users = options.values('principal').map(principalOf);
  const show = (isShown: (entry: AclEntry) => boolean): void => {
    for (const [resource, entries] of found) {
      const shown = entries.filter(isShown);
      if (shown.length > 0) stdout.write(`Current ACLs for resource \`${resource}\`:\n${entriesText(shown)}\n\n`);
    }
  };
  if (users.length === 0) show(() => true);
  for (const user of users) {
    stdout.write(`ACLs for principal \`${user}\`\n`);
    show(({ principal }) => principal === user);
  }
}
