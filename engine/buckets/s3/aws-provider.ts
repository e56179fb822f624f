// Temporary credentials from AWS's own provider: roles of instances, tasks and pods, SSO, and profiles that name them.
import { devNull } from 'node:os';
import { StoreError } from '../../base/object-store.ts';
import { untilStopped } from '../stopping.ts';
import {
  type CredentialLease,
  type CredentialSource,
  credentialsOf,
  renewingSource,
  rereadMs,
  type Variables,
} from './credentials.ts';
import { RetriableError } from './http.ts';

/** `profile`: the whole default chain, which begins with the shared files. `role`: the chain without these files. */
export type ProviderScope = 'profile' | 'role';

export const credentialsAdvice =
  'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name a profile with AWS_PROFILE, ' +
  'or attach an IAM role to the instance, task or pod';

/** ECS and EKS Pod Identity set one of these. */
export const hasContainerRole = (env: Variables): boolean =>
  Boolean(env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI || env.AWS_CONTAINER_CREDENTIALS_FULL_URI);

const requestTimeoutMs = 5000;
/** The timeout for the whole chain, including retries and a `credential_process`. */
const chainTimeoutMs = 30_000;
/** For credentials without an expiration, as a `credential_process` may return. */
const unlimitedLeaseMs = 600_000;

/** The provider reads `process.env`. It is loaded at the first request, and its credentials are renewed at half-life. */
export function fromAwsProvider(scope: ProviderScope, region: string, nowMs = Date.now): CredentialSource {
  const load = async (): Promise<CredentialLease> => {
    const { accessKeyId, secretAccessKey, sessionToken, expiration } = await resolve(scope, region);
    const credentials = credentialsOf(accessKeyId, secretAccessKey, sessionToken);
    const validUntilMs = expiration?.getTime() ?? nowMs() + unlimitedLeaseMs;
    if (credentials === null || Number.isNaN(validUntilMs)) {
      throw new StoreError('forbidden', "The credentials for S3 from AWS's provider lack a key or a valid expiration");
    }
    return { credentials, renewAtMs: nowMs() + Math.max((validUntilMs - nowMs()) / 2, rereadMs), validUntilMs };
  };
  return renewingSource(load, nowMs, true);
}

async function resolve(scope: ProviderScope, region: string) {
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
  const log = new ChainLog();
  // A new provider has no cache, so the lease alone decides when credentials are renewed.
  const provider = defaultProvider({
    // With a profile, the chain also skips the keys in the environment.
    ...(scope === 'role' && { profile: 'default', filepath: devNull, configFilepath: devNull }),
    ignoreCache: true,
    logger: log,
    maxRetries: 1,
    roleSessionName: process.env.AWS_ROLE_SESSION_NAME || 'millrace',
    // In `clientConfig`, the region would replace that of the SSO portal.
    parentClientConfig: { region },
    clientConfig: { requestHandler: { requestTimeout: requestTimeoutMs, throwOnRequestTimeout: true } },
  });
  const deadline = AbortSignal.timeout(chainTimeoutMs);
  try {
    return await untilStopped(provider(), deadline, 'Loading credentials');
  } catch (error) {
    if (!deadline.aborted) throw log.explain(error as ProviderFailure);
    throw new RetriableError(
      'unreachable',
      `AWS's provider returned no credentials for S3 within ${chainTimeoutMs} ms`,
    );
  }
}

interface ProviderFailure extends Error {
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** The chain's own error does not say why its sources failed; it only logs that. */
class ChainLog {
  private readonly causes = new Set<string>();

  debug(line: unknown): void {
    const [, cause] = /^@smithy\/property-provider -> (.*)/s.exec(String(line)) ?? [];
    const isUnconfigured =
      /skipping|Unable to find environment|not specified|not set in env|Not found in |using profile: |could not be found in shared/i;
    if (cause !== undefined && !isUnconfigured.test(cause)) this.causes.add(cause.trim().slice(0, 300));
  }

  // Failures are also reported to `debug` or to the caller.
  info(): void {}
  warn(): void {}
  error(): void {}

  explain({ name, message, code, $metadata }: ProviderFailure): StoreError {
    if (message === 'Could not load credentials from any providers') {
      // The provider does not even log an error response of a container's endpoint.
      if (hasContainerRole(process.env))
        this.causes.add('the endpoint in AWS_CONTAINER_CREDENTIALS_*_URI returned none');
      const causes = [...this.causes].join('; ') || 'no source is configured';
      return new StoreError('forbidden', `There are no credentials for S3 (${causes}): ${credentialsAdvice}`);
    }
    const status = $metadata?.httpStatusCode;
    const text = `Loading the credentials for S3 failed: ${status ?? ''} ${name}: ${message.slice(0, 300)}`;
    const isRetriable =
      status === undefined
        ? name === 'TimeoutError' || /^E(CONN|AI_|TIMEDOUT)/.test(code ?? '')
        : status >= 500 || status === 429;
    const line = text.replace(/\s+/g, ' ');
    return isRetriable ? new RetriableError('unreachable', line) : new StoreError('forbidden', line);
  }
}
