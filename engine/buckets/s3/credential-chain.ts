// Chooses the source of credentials, in the order of the AWS SDK for Java, which Aiven's plugin uses.
import { existsSync } from 'node:fs';
import { type BucketSettings, StoreSettingsError } from '../store-settings.ts';
import { credentialsAdvice, fromAwsProvider, hasContainerRole } from './aws-provider.ts';
import {
  type CredentialSource,
  credentialsOf,
  fromEnvironment,
  fromPropertiesFile,
  type Variables,
} from './credentials.ts';
import { fromProfileKeys, loadProfile } from './profile.ts';

const providerKey = 'aws.credentials.provider.class';
/** A profile with one of these keys is a source of credentials. */
const sourceKeys = /^(role_arn|credential_process|sso_session|sso_start_url|login_session)$/;

/** Sends no request. Throws StoreSettingsError, or StoreError for a file of credentials. */
export async function credentialSource(
  storage: BucketSettings,
  env: Variables,
  region: string,
): Promise<CredentialSource> {
  const ways = ['aws.access.key.id', 'aws.credentials.file', providerKey].filter(
    (key) => storage.text(key) !== undefined,
  );
  if (ways.length > 1) throw storage.error(ways[0], `and ${storage.nameOf(ways[1])} cannot both be set`);
  const [id, secret] = [storage.text('aws.access.key.id'), storage.text('aws.secret.access.key')];
  const fixed = credentialsOf(id, secret, storage.text('aws.session.token'));
  if (fixed !== null) return async () => fixed;
  if (id !== undefined || secret !== undefined) {
    throw storage.error('aws.access.key.id', `and ${storage.nameOf('aws.secret.access.key')} must be set together`);
  }
  const file = storage.text('aws.credentials.file');
  return file === undefined ? fromChain(storage, env, region) : fromPropertiesFile(file);
}

async function fromChain(storage: BucketSettings, env: Variables, region: string): Promise<CredentialSource> {
  const provider = storage.text(providerKey)?.split('.').pop() ?? 'DefaultCredentialsProvider';
  const hasWebIdentity = Boolean(env.AWS_WEB_IDENTITY_TOKEN_FILE && env.AWS_ROLE_ARN);
  const hasContainer = hasContainerRole(env);
  const mayBeInstance = (env.AWS_EC2_METADATA_DISABLED || 'false') === 'false';
  // AWS's provider takes the first role that is configured, so it cannot be made to take a later one.
  const role = (isConfigured: boolean, hasEarlier: boolean): CredentialSource | null => {
    if (!isConfigured) return null;
    if (!hasEarlier) return fromAwsProvider('role', region);
    throw storage.error(providerKey, `names ${provider}: unset AWS_ROLE_ARN and AWS_CONTAINER_CREDENTIALS_*_URI`);
  };
  const chain = new Map<string, () => CredentialSource | null | Promise<CredentialSource | null>>([
    ['EnvironmentVariableCredentialsProvider', () => fromEnvironment(env)],
    ['WebIdentityTokenFileCredentialsProvider', () => role(hasWebIdentity, false)],
    ['ProfileCredentialsProvider', () => fromProfileSource(env, region)],
    ['ContainerCredentialsProvider', () => role(hasContainer, hasWebIdentity)],
    ['InstanceProfileCredentialsProvider', () => role(mayBeInstance, hasWebIdentity || hasContainer)],
  ]);
  const isAny = provider === 'DefaultCredentialsProvider';
  if (!isAny && !chain.has(provider)) {
    throw storage.error(
      providerKey,
      `names ${provider}; Millrace supports the equivalents of ${[...chain.keys()].join(', ')}`,
    );
  }
  for (const [name, find] of chain) {
    const source = isAny || name === provider ? await find() : null;
    if (source !== null) return source;
  }
  throw new StoreSettingsError(
    `There are no credentials for S3${isAny ? '' : ` from ${provider}`}: ${credentialsAdvice}; a broker also ` +
      `accepts ${storage.nameOf('aws.access.key.id')}`,
  );
}

/** Null if the profile has only settings such as a region. */
async function fromProfileSource(env: Variables, region: string): Promise<CredentialSource | null> {
  const profile = await loadProfile(env);
  const { credentialsPath: path, entries } = profile;
  if (env.AWS_SHARED_CREDENTIALS_FILE && !existsSync(path))
    throw new StoreSettingsError(`${path} (AWS_SHARED_CREDENTIALS_FILE) does not exist`);
  const assumesRole = entries.has('role_arn') && (entries.has('source_profile') || entries.has('credential_source'));
  if (entries.has('aws_access_key_id') && !assumesRole) return fromProfileKeys(profile, env);
  const keys = [...entries.keys()];
  if (keys.some((key) => sourceKeys.test(key))) return fromAwsProvider('profile', region);
  // With a misspelt profile, the chain would fall back to the instance role, which is a different identity.
  if (keys.length === 0 && env.AWS_PROFILE && env.AWS_PROFILE !== 'default') {
    throw new StoreSettingsError(
      `The profile ${env.AWS_PROFILE} (AWS_PROFILE) is neither in ${path} nor in AWS's config file`,
    );
  }
  return null;
}
