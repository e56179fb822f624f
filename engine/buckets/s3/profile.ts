// The current profile of AWS's shared files, as AWS's own loader reads it.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { devNull, homedir } from 'node:os';
import { join } from 'node:path';
import { StoreError } from '../../base/object-store.ts';
import { type CredentialSource, credentialsOf, maxFileBytes, reloadingSource, type Variables } from './credentials.ts';

export interface AwsProfile {
  readonly name: string;
  readonly credentialsPath: string;
  /** From both files, with lower-case keys. Empty if there is no such profile. */
  readonly entries: ReadonlyMap<string, string>;
  readonly s3Endpoint: string | undefined;
}

/** AWS's loader treats an unreadable file as empty, which would lead to another identity or server. */
function isPresent(path: string): boolean {
  if (!existsSync(path) || !statSync(path).isFile()) return false;
  try {
    accessSync(path, constants.R_OK);
    if (statSync(path).size > maxFileBytes) throw new Error('it is too large');
    return true;
  } catch (error) {
    throw new StoreError('forbidden', `The profiles in ${path} cannot be read: ${(error as Error).message}`);
  }
}

/** Throws StoreError. */
export async function loadProfile(env: Variables): Promise<AwsProfile> {
  const name = env.AWS_PROFILE || 'default';
  const inHome = (path: string): string => (path.startsWith('~/') ? join(env.HOME || homedir(), path.slice(2)) : path);
  const credentialsPath = inHome(env.AWS_SHARED_CREDENTIALS_FILE || '~/.aws/credentials');
  const [filepath, configFilepath] = [credentialsPath, inHome(env.AWS_CONFIG_FILE || '~/.aws/config')].map((path) =>
    isPresent(path) ? path : devNull,
  );
  if (filepath === devNull && configFilepath === devNull)
    return { name, credentialsPath, entries: new Map(), s3Endpoint: undefined };
  const { parseKnownFiles } = await import('@smithy/core/config');
  const sections = await parseKnownFiles({ filepath, configFilepath, ignoreCache: true });
  const entries = new Map(Object.entries(sections[name] ?? {}).map(([key, value = '']) => [key.toLowerCase(), value]));
  const ofServices = sections[`services.${entries.get('services')}`]?.['s3.endpoint_url'];
  const isIgnored = /^true$/i.test(
    env.AWS_IGNORE_CONFIGURED_ENDPOINT_URLS || (entries.get('ignore_configured_endpoint_urls') ?? ''),
  );
  return {
    name,
    credentialsPath,
    entries,
    s3Endpoint: isIgnored ? undefined : (ofServices ?? entries.get('endpoint_url')),
  };
}

/** The static keys of a profile, which are reloaded so that they can be rotated. Throws StoreError. */
export function fromProfileKeys(profile: AwsProfile, env: Variables): CredentialSource {
  const keysOf = ({ name, credentialsPath, entries }: AwsProfile) => {
    const found = credentialsOf(
      entries.get('aws_access_key_id'),
      entries.get('aws_secret_access_key'),
      entries.get('aws_session_token'),
    );
    if (found === null) throw new StoreError('forbidden', `${credentialsPath} has no keys for the profile ${name}`);
    return found;
  };
  keysOf(profile);
  return reloadingSource(async () => keysOf(await loadProfile(env)), Date.now);
}
