/** SCRAM credentials of users, as `kafka-configs.sh` names and shows them. */

import type { Client } from '#client/client.ts';
import { alterCredentials, describeCredentials, type NewCredential } from '#client/scram-credentials.ts';
import { scramIterations, scramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { OptionError } from '../../kit/option-parser.ts';
import type { Changes } from './options.ts';

export const mechanismNames = scramMechanisms.map(({ name }) => name);

/** Prints one user's credentials, or all users' if `user` is undefined. Throws KafkaError. */
export async function showCredentials(
  client: Client,
  user: string | undefined,
  write: (text: string) => void,
): Promise<void> {
  for (const { name, credentials } of await describeCredentials(client, user)) {
    const texts = credentials.map(
      ({ mechanism, iterations }) => `${mechanism?.name ?? 'UNKNOWN'}=iterations=${iterations}`,
    );
    write(`SCRAM credential configs for user-principal '${name}' are ${texts.join(', ')}\n`);
  }
}

/** Throws OptionError or KafkaError. */
export async function changeCredentials(client: Client, user: string, { set, remove }: Changes): Promise<void> {
  await alterCredentials(client, user, {
    set: [...set].map(([name, text]) => readCredential(name, text)),
    remove: remove.map((name) => scramMechanism(name)!),
  });
}

/** Reads `iterations=8192,password=secret`. */
function readCredential(name: string, text: string): NewCredential {
  const parsed = /^(?:iterations=(\d+),)?password=(.*)$/s.exec(text);
  if (parsed === null) throw new OptionError(`Invalid credential property ${name.replaceAll('-', '_')}=${text}`);
  const [, countText, password = ''] = parsed;
  const count = countText === undefined ? scramIterations.min : Number(countText);
  if (count < scramIterations.min) {
    throw new OptionError(`Iterations ${count} is less than the minimum ${scramIterations.min} required for ${name}`);
  }
  if (count > scramIterations.max) {
    throw new OptionError(`Iterations ${count} is greater than the maximum ${scramIterations.max} allowed for ${name}`);
  }
  return { mechanism: scramMechanism(name)!, password, iterations: count };
}
