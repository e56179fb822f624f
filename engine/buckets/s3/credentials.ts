// Where the keys for S3 come from. Files are read again now and then, so keys can be replaced while the broker runs.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { readAll, StoreError } from '../../base/object-store.ts';
import { decodeProperties, parseProperties } from '../../metadata/config/properties.ts';
import { RetriableError, send } from './http.ts';
import type { AwsCredentials } from './signature.ts';
import { textOf } from './xml.ts';

/** `hasExpired`: the server has refused the last credentials as expired, so they are loaded again. */
export type CredentialSource = (hasExpired?: boolean) => Promise<AwsCredentials>;
export type Variables = Readonly<Record<string, string | undefined>>;

const rereadMs = 10_000;
const maxFileBytes = 1 << 20;
const tokenServiceSilenceMs = 10_000;

interface Lease {
  readonly credentials: AwsCredentials;
  readonly renewAtMs: number;
  /** Until then they stay in use if no new ones can be had. */
  readonly validUntilMs: number;
}

function renewed(load: () => Promise<Lease>, nowMs: () => number): CredentialSource {
  let lease: Lease | null = null;
  let loading: Promise<Lease> | null = null;
  const renew = async (): Promise<Lease> => {
    try {
      return await load();
    } catch (error) {
      if (lease === null || nowMs() >= lease.validUntilMs) throw error;
      return { ...lease, renewAtMs: nowMs() + rereadMs };
    }
  };
  return async (hasExpired = false) => {
    if (lease === null || hasExpired || nowMs() >= lease.renewAtMs) {
      loading ??= renew().finally(() => (loading = null));
      lease = await loading;
    }
    return lease.credentials;
  };
}

function readText(path: string): string {
  try {
    const found = statSync(path);
    if (!found.isFile() || found.size > maxFileBytes) throw new Error('it is not a small file');
    return decodeProperties(readFileSync(path));
  } catch (error) {
    throw new StoreError('forbidden', `The credentials in ${path} cannot be read: ${(error as Error).message}`);
  }
}

/** Null unless both keys are there. */
export function credentialsOf(id?: string, secret?: string, token?: string): AwsCredentials | null {
  if (!id?.trim() || !secret?.trim()) return null;
  return { accessKeyId: id.trim(), secretAccessKey: secret.trim(), sessionToken: token?.trim() || undefined };
}

/** Reads once at the start, to fail there. A file that is being rewritten does not end the use of the old keys at once. */
function reread(read: () => AwsCredentials, nowMs: () => number): CredentialSource {
  read();
  return renewed(
    async () => ({ credentials: read(), renewAtMs: nowMs() + rereadMs, validUntilMs: nowMs() + 6 * rereadMs }),
    nowMs,
  );
}

/** The file of Aiven's `aws.credentials.file`: properties, with or without `rsm.config.storage.` before each key. */
export function fromPropertiesFile(path: string, nowMs = Date.now): CredentialSource {
  return reread(() => {
    const entries = parseProperties(readText(path));
    const get = (key: string) => entries.get(`rsm.config.storage.${key}`) ?? entries.get(key);
    const found = credentialsOf(get('aws.access.key.id'), get('aws.secret.access.key'), get('aws.session.token'));
    if (found === null) throw new StoreError('forbidden', `${path} lacks aws.access.key.id or aws.secret.access.key`);
    return found;
  }, nowMs);
}

export function fromEnvironment(env: Variables): CredentialSource | null {
  const found = credentialsOf(env.AWS_ACCESS_KEY_ID, env.AWS_SECRET_ACCESS_KEY, env.AWS_SESSION_TOKEN);
  return found === null ? null : async () => found;
}

/** The entries of the sections with one of these names, in a file of AWS's tools. */
function readSection(path: string, names: readonly string[]): Map<string, string> {
  const entries = new Map<string, string>();
  let section = '';
  let isNested = false;
  for (const raw of readText(path).split('\n')) {
    const line = raw.trim();
    const at = line.indexOf('=');
    // The indented lines after a key without a value belong to that key.
    if (isNested && /^\s/.test(raw)) continue;
    isNested = at > 0 && at === line.length - 1;
    if (line.startsWith('[')) section = line.slice(1, line.indexOf(']')).trim();
    else if (names.includes(section) && at > 0) entries.set(line.slice(0, at).trim().toLowerCase(), line.slice(at + 1));
  }
  return entries;
}

/** The region of the profile in `~/.aws/config`. */
export function profileRegion(env: Variables): string | undefined {
  const path = env.AWS_CONFIG_FILE || join(env.HOME || homedir(), '.aws', 'config');
  if (!existsSync(path) || !statSync(path).isFile()) return undefined;
  const profile = env.AWS_PROFILE || 'default';
  const names = profile === 'default' ? [profile, 'profile default'] : [`profile ${profile}`];
  return readSection(path, names).get('region')?.trim();
}

/** A profile in `~/.aws/credentials`. Null if there is no such file and none was named. */
export function fromProfile(env: Variables, nowMs = Date.now): CredentialSource | null {
  const path = env.AWS_SHARED_CREDENTIALS_FILE || join(env.HOME || homedir(), '.aws', 'credentials');
  if (!env.AWS_SHARED_CREDENTIALS_FILE && statSync(path, { throwIfNoEntry: false }) === undefined) return null;
  const profile = env.AWS_PROFILE || 'default';
  return reread(() => {
    const entries = readSection(path, [profile]);
    const [id, secret] = [entries.get('aws_access_key_id'), entries.get('aws_secret_access_key')];
    const found = credentialsOf(id, secret, entries.get('aws_session_token'));
    if (found === null) throw new StoreError('forbidden', `${path} has no keys for the profile ${profile}`);
    return found;
  }, nowMs);
}

/** A role for the token of a Kubernetes service account (AssumeRoleWithWebIdentity), renewed at half of its time. */
export function fromWebIdentity(env: Variables, service: () => URL, nowMs = Date.now): CredentialSource | null {
  const { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: role } = env;
  if (!tokenFile || !role) return null;
  const origin = service();
  const what = `Taking the role ${role}`;
  return renewed(async () => {
    const form = new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: role,
      RoleSessionName: env.AWS_ROLE_SESSION_NAME || 'millrace',
      WebIdentityToken: readText(tokenFile).trim(),
    });
    const body = Buffer.from(form.toString());
    const headers = { 'content-type': 'application/x-www-form-urlencoded', 'content-length': String(body.length) };
    const request = { what, origin, method: 'POST', target: origin.pathname, headers, body: [body], agent: undefined };
    const response = await send({ ...request, silenceMs: tokenServiceSilenceMs }, undefined);
    const xml = new TextDecoder().decode(await readAll(response.body, maxFileBytes, `${what} failed: the response`));
    const [id, secret, token] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) => textOf(xml, name));
    const credentials = credentialsOf(id, secret, token);
    const validUntilMs = Date.parse(textOf(xml, 'Expiration'));
    if (credentials !== null && !Number.isNaN(validUntilMs)) {
      return { credentials, renewAtMs: nowMs() + Math.max((validUntilMs - nowMs()) / 2, rereadMs), validUntilMs };
    }
    const message = `${what} failed: ${response.status} ${textOf(xml, 'Code')}: ${textOf(xml, 'Message').slice(0, 300)}`;
    const passes = response.status >= 500 || response.status === 429;
    throw passes ? new RetriableError('unreachable', message) : new StoreError('forbidden', message);
  }, nowMs);
}
