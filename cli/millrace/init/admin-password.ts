/** `millrace password admin`. Everything here throws CommandError, KafkaError or NoResponse. */
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressText } from '#client/addresses.ts';
import { type Client, connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { alterCredentials, describeCredentials } from '#client/scram-credentials.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { scramMechanism } from '#engine/security/sasl/mechanisms.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesAsWritten, readPropertiesFile } from '#features/common/properties-file.ts';
import { randomPassword, readTextFile, replaceFile } from '../secret-files.ts';
import { requireOwnCluster } from './deployed.ts';
import { adminPath, editedFile, nodePath, writeFiles } from './folder-edits.ts';
import { adminCredential } from './folders.ts';
import { clientMechanism, formatKeys, users } from './names.ts';
import type { ClusterPlan } from './plan.ts';

const jaasKey = 'sasl.jaas.config';
const passwordOption = /\bpassword="([^"]*)"/;
const propagation = { timeoutMs: 30_000, backoffMs: 100 } as const;

/** A run that was interrupted after the change has left the only valid password in the pending file. */
export async function adoptPendingPassword(directory: string, server: string): Promise<void> {
  const pending = adminPath(directory, 'nextProperties');
  if (!existsSync(pending) || !(await accepts(server, pending))) return;
  replaceFile(adminPath(directory, 'properties'), readTextFile(pending));
}

/** Resolves to the file with the new password, once every running broker accepts it. */
export async function replaceAdminPassword(client: Client, directory: string, plan: ClusterPlan): Promise<string> {
  await requireOwnCluster(client, directory, plan);
  const [path, pending] = [adminPath(directory, 'properties'), adminPath(directory, 'nextProperties')];
  // The request of an interrupted run may still take effect, so its password is used again.
  const password = existsSync(pending) ? passwordOption.exec(loginIn(pending))![1] : randomPassword();
  const [, text] = editedFile(path, () => ({
    [jaasKey]: loginIn(path).replace(passwordOption, () => `password="${password}"`),
  }));
  const credential = await adminCredential(password);
  const formats = plan.nodes
    .map((node) => nodePath(directory, node, 'format'))
    .filter(existsSync)
    .map((file) => editedFile(file, (present) => (present.has(formatKeys.scram) ? credential : {})));
  const { brokers } = await registeredBrokers(client);
  const own = scramMechanism(clientMechanism)!;
  const [user] = await describeCredentials(client, users.admin);
  // The old password must not stay valid with another mechanism.
  const others = user?.credentials.flatMap(({ mechanism = own }) => (mechanism === own ? [] : [mechanism])) ?? [];
  replaceFile(pending, text);
  for (const mechanism of [...others, own])
    await alterCredentials(client, users.admin, { set: [{ mechanism, password }] });
  writeFiles([[path, text], ...formats]);
  rmSync(pending);
  await Promise.all(
    brokers.filter(({ isFenced }) => !isFenced).map((broker) => untilAccepted(addressText(broker), path)),
  );
  return path;
}

function loginIn(path: string): string {
  const jaas = readPropertiesAsWritten(path).get(jaasKey) ?? '';
  if (jaas.includes(`username="${users.admin}"`) && passwordOption.test(jaas)) return jaas;
  throw new CommandError(`${jaasKey} in ${path} has no password of the user ${users.admin}.`);
}

async function accepts(bootstrap: string, path: string): Promise<boolean> {
  try {
    await (await connect({ ...clientSettings(readPropertiesFile(path)), bootstrap })).close();
    return true;
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.SASL_AUTHENTICATION_FAILED) return false;
    throw new CommandError(
      `The new password in ${path} could not be tried on ${bootstrap}: ${(error as Error).message}`,
    );
  }
}

async function untilAccepted(address: string, path: string): Promise<void> {
  const endMs = performance.now() + propagation.timeoutMs;
  while (!(await accepts(address, path))) {
    if (performance.now() > endMs)
      throw new CommandError(`${path} has the new password, but ${address} still rejects it.`);
    await sleep(propagation.backoffMs);
  }
}
