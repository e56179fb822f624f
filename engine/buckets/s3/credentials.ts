// Static S3 credentials. Files are reloaded periodically, so keys can be rotated while the broker runs.
import { readFileSync, statSync } from 'node:fs';
import { FailureLog, type FailureLogOptions, reasonOf } from '../../base/failure-log.ts';
import { StoreError } from '../../base/object-store.ts';
import { parseProperties } from '../../metadata/config/properties.ts';

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/**
 * `hasExpired`: the server has refused the last credentials as expired, so they are loaded again. `renewals` gets the
 * failures that the old credentials hide from the caller.
 */
export type CredentialSource = (hasExpired?: boolean, renewals?: FailureLog) => Promise<AwsCredentials>;
export type Variables = Readonly<Record<string, string | undefined>>;

export function renewalLog(options: FailureLogOptions): FailureLog {
  return new FailureLog(options, 'the source of the credentials for S3', {});
}

export const rereadMs = 10_000;
export const maxFileBytes = 1 << 20;

export interface CredentialLease {
  readonly credentials: AwsCredentials;
  readonly renewAtMs: number;
  /** If renewal fails, the credentials stay in use until this time. */
  readonly validUntilMs: number;
}

/** With `isInBackground`, requests do not wait for a renewal while the old credentials are valid. */
export function renewingSource(
  load: () => Promise<CredentialLease>,
  nowMs: () => number,
  isInBackground = false,
): CredentialSource {
  let lease: CredentialLease | null = null;
  let loading: Promise<CredentialLease> | null = null;
  const renew = async (renewals?: FailureLog): Promise<CredentialLease> => {
    try {
      lease = await load();
      renewals?.succeeded();
    } catch (error) {
      if (lease === null || nowMs() >= lease.validUntilMs) throw error;
      renewals?.failed(reasonOf(error));
      lease = { ...lease, renewAtMs: nowMs() + rereadMs };
    }
    return lease;
  };
  return async (hasExpired = false, renewals) => {
    if (lease === null || hasExpired || nowMs() >= lease.renewAtMs) {
      loading ??= renew(renewals).finally(() => (loading = null));
      if (!isInBackground || lease === null || hasExpired || nowMs() + rereadMs >= lease.validUntilMs)
        return (await loading).credentials;
      // The renewal rejects only once the lease has expired. The next request then retries and reports the error.
      loading.catch(() => undefined);
    }
    return lease.credentials;
  };
}

function readText(path: string): string {
  try {
    const found = statSync(path);
    if (!found.isFile() || found.size > maxFileBytes) throw new Error('it is not a small file');
    return new TextDecoder().decode(readFileSync(path));
  } catch (error) {
    throw new StoreError('forbidden', `The credentials in ${path} cannot be read: ${(error as Error).message}`);
  }
}

/** Returns null unless both keys are present. */
export function credentialsOf(id?: string, secret?: string, token?: string): AwsCredentials | null {
  if (!id?.trim() || !secret?.trim()) return null;
  const sessionToken = token?.trim();
  return { accessKeyId: id.trim(), secretAccessKey: secret.trim(), ...(sessionToken && { sessionToken }) };
}

/** The old keys stay valid for a while, in case the file is read while it is being rewritten. */
export function reloadingSource(
  read: () => AwsCredentials | Promise<AwsCredentials>,
  nowMs: () => number,
): CredentialSource {
  return renewingSource(
    async () => ({ credentials: await read(), renewAtMs: nowMs() + rereadMs, validUntilMs: nowMs() + 6 * rereadMs }),
    nowMs,
  );
}

/** The file of Aiven's `aws.credentials.file`: properties, with or without `rsm.config.storage.` before each key. */
export function fromPropertiesFile(path: string, nowMs = Date.now): CredentialSource {
  const read = (): AwsCredentials => {
    const entries = parseProperties(readText(path));
    const get = (key: string) => entries.get(`rsm.config.storage.${key}`) ?? entries.get(key);
    const found = credentialsOf(get('aws.access.key.id'), get('aws.secret.access.key'), get('aws.session.token'));
    if (found === null) throw new StoreError('forbidden', `${path} lacks aws.access.key.id or aws.secret.access.key`);
    return found;
  };
  // Fail at startup if the file is invalid.
  read();
  return reloadingSource(read, nowMs);
}

export function fromEnvironment(env: Variables): CredentialSource | null {
  const found = credentialsOf(env.AWS_ACCESS_KEY_ID, env.AWS_SECRET_ACCESS_KEY, env.AWS_SESSION_TOKEN);
  return found === null ? null : async () => found;
}
