import type { Client } from '#client/client.ts';
import { addressQuotaNames, quotaNames } from '#client/quotas.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { changeCredentials, mechanismNames } from './credentials.ts';
import { type Changes, type Entity, parseConfigs, type Task } from './options.ts';
import { alterQuotas } from './quotas.ts';
import { alterResource, isResource } from './resources.ts';

/** Throws CommandError. */
export function readChanges(given: ParsedOptions): Changes {
  const file = given.value('add-config-file');
  const text = given.value('add-config');
  const set = file !== undefined ? readPropertiesAsWritten(file) : text !== undefined ? parseConfigs(text) : new Map();
  const remove = given.values('delete-config').flatMap((keys) => keys.split(',').map((key) => key.trim()));
  return { set, remove };
}

/** Throws CommandError or KafkaError. */
export async function alter(client: Client, { entities }: Task, changes: Changes): Promise<void> {
  const [first] = entities;
  if (isResource(first)) return alterResource(client, first, changes);
  const { set, remove } = changes;
  if (first.type === 'ips') {
    rejectUnknownKeys(
      [...set.keys(), ...remove],
      addressQuotaNames,
      'Only connection quota configs can be added',
      first,
    );
  } else if (entities.some(({ type }) => type === 'clients')) {
    const clients: Entity = { type: 'clients', name: undefined };
    rejectUnknownKeys([...set.keys()], quotaNames, 'Only quota configs can be added', clients);
    rejectUnknownKeys(remove, quotaNames, 'Only quota configs can be deleted', clients);
  } else {
    const known = [...quotaNames, ...mechanismNames];
    rejectUnknownKeys([...set.keys()], known, 'Only quota and SCRAM credential configs can be added', first);
    rejectUnknownKeys(remove, known, 'Only quota and SCRAM credential configs can be deleted', first);
    const keys = [...set.keys(), ...remove];
    const credentials = keys.filter((key) => mechanismNames.includes(key));
    if (credentials.length > 0 && credentials.length < keys.length) {
      throw new OptionError(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
      );
    }
    if (credentials.length > 0) {
      if (first.name) return changeCredentials(client, first.name, changes);
      throw new OptionError(
        'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.',
      );
    }
  }
  return alterQuotas(client, entities, changes);
}

function rejectUnknownKeys(keys: readonly string[], known: readonly string[], why: string, { type }: Entity): void {
  const others = keys.filter((key) => !known.includes(key));
  if (others.length === 0) return;
  throw new OptionError(`${why} for '${type}' using --bootstrap-server. Unexpected config names: ${others.join(',')}`);
}
