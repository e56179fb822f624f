/** The contents of the folders that `millrace init` writes. */
import { resolve } from 'node:path';
import { UsageError } from '#engine/coordinator/command-line.ts';
import { configOf } from '#engine/coordinator/settings.ts';
import { digests } from '#engine/io/digests.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { randomDirectoryId } from '#engine/protocol/uuid.ts';
import { scramIterations, scramMechanism } from '#engine/security/sasl/mechanisms.ts';
import { saltPassword } from '#engine/security/sasl/scram-keys.ts';
import { CommandError } from '#features/common/command-error.ts';
import { editProperties, type PropertyEdits, propertyLines } from '#features/common/text/properties-text.ts';
import { javaSettings } from '../app/client-texts.ts';
import type { Files } from '../secret-files.ts';
import { shellWord } from '../shell-word.ts';
import { type Authority, keyStoreFor } from './authority.ts';
import { adminFiles, adminFolder, clientMechanism, formatKeys, nodeFiles, users } from './names.ts';
import { type ClusterPlan, controllersOf, type PlannedNode, planText } from './plan.ts';
import { addressOf, serverProperties } from './server-properties.ts';

type FormatEntries = Readonly<Record<string, string>>;

/** What all initial controllers are formatted with. */
export async function controllerFormat(plan: ClusterPlan, adminPassword: string): Promise<FormatEntries> {
  const voters = controllersOf(plan).map(
    ({ id, host }) => `${id}@${addressOf(plan, host, 'CONTROLLER')}:${randomDirectoryId(new SystemRandom())}`,
  );
  return { [formatKeys.voters]: voters.join(','), ...(await adminCredential(adminPassword)) };
}

/** The administrator's password is salted. */
export async function adminCredential(adminPassword: string): Promise<FormatEntries> {
  const salted = await saltPassword(digests, scramMechanism(clientMechanism)!, adminPassword, scramIterations.min);
  const [salt, secret] = [salted.salt, salted.saltedPassword].map((bytes) => Buffer.from(bytes).toString('base64'));
  return {
    [formatKeys.scram]: `${clientMechanism}=[name=${users.admin},salt=${salt},saltedpassword=${secret}]`,
  };
}

/** Throws CommandError. */
export async function nodeFolder(
  plan: ClusterPlan,
  node: PlannedNode,
  authority: Authority,
  format: FormatEntries = {},
  edits: PropertyEdits = {},
): Promise<Files> {
  const properties = editProperties(serverProperties(plan, node), edits);
  validateProperties(properties);
  const formatLines = propertyLines({ [formatKeys.clusterId]: plan.clusterId, ...format });
  return {
    [nodeFiles.properties]: properties,
    [nodeFiles.keyStore]: await keyStoreFor(authority, node),
    [nodeFiles.trustStore]: authority.trusted,
    [nodeFiles.format]: `# \`millrace node bootstrap\` formats the node with these.\n${formatLines.join('\n')}\n`,
  };
}

/** Only the host can resolve config providers, so properties that use them are validated there. */
export function validateProperties(text: string): void {
  const properties = parseProperties(text);
  if (properties.has('config.providers')) return;
  try {
    configOf(properties);
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof UsageError)) throw error;
    throw new CommandError(`The nodes would not start: ${error.message}`);
  }
}

export function clientServers(plan: ClusterPlan): string {
  return controllersOf(plan)
    .map(({ host }) => addressOf(plan, host, 'CLIENTS'))
    .join(',');
}

export function administratorFolder(
  directory: string,
  plan: ClusterPlan,
  authority: Authority,
  password: string,
): Files {
  const login = { user: users.admin, password, mechanism: clientMechanism };
  const variables = {
    MILLRACE_SERVER: clientServers(plan),
    MILLRACE_COMMAND_CONFIG: resolve(directory, adminFolder, adminFiles.properties),
  };
  return {
    // Apache Kafka's tools refuse --bootstrap-controller if the file has bootstrap.servers.
    [adminFiles.properties]: javaSettings({ ...login, servers: [], tls: { trusted: authority.root } }),
    [adminFiles.environment]: Object.entries(variables)
      .map(([name, value]) => `export ${name}=${shellWord(value)}\n`)
      .join(''),
    [adminFiles.trustStore]: authority.root,
    ...(plan.authority === null && { [adminFiles.authorityKey]: authority.key }),
    [adminFiles.plan]: planText(plan),
  };
}
