import type { Clock } from '../base/clock.ts';
import type { Digests } from '../base/digests.ts';
import { type Logger, loggerOf } from '../base/logger.ts';
import type { CredentialRecords } from '../security/sasl/credential-table.ts';
import { StoredScramUsers } from '../security/sasl/credentials.ts';
import type { Kerberos } from '../security/sasl/kerberos.ts';
import type { TokenChecker } from '../security/sasl/oauth-server.ts';
import type { ValidatorSettings } from '../security/sasl/oauth-settings.ts';
import { type SaslConfig, SaslListeners } from '../security/sasl/sasl-listeners.ts';
import type { AuthenticationServices } from './sasl-authentication.ts';

/** The services for DescribeDelegationToken. */
export interface TokenServices {
  readonly credentials: CredentialRecords;
  readonly digests: Digests;
  /** `delegation.token.secret.key` */
  readonly tokenSecret: string | null;
}

export interface AuthenticationOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly digests: Digests;
  readonly credentials: CredentialRecords;
  /** Creates a listener's OAuth token validator. */
  readonly tokenChecker: (settings: ValidatorSettings) => TokenChecker;
  readonly kerberos: Kerberos;
  /** Returns the same object as long as nothing has changed. */
  readonly config: () => SaslConfig;
  readonly count: AuthenticationServices['count'];
}

/** What the handlers of one thread need for SASL authentication and delegation tokens. */
export function authentication(options: AuthenticationOptions): {
  logins: AuthenticationServices;
  tokens: TokenServices;
} {
  const logger = loggerOf(options.logger, 'org.apache.kafka.common.security');
  const { clock, digests, credentials, tokenChecker, kerberos, config, count } = options;
  const tokenSecret = config().values.textOrNull('delegation.token.secret.key');
  const users = new StoredScramUsers(credentials, digests, tokenSecret, () => clock.wallMs());
  const sasl = new SaslListeners({ digests, users, tokenChecker, kerberos, config });
  return { logins: { clock, logger, sasl, count }, tokens: { credentials, digests, tokenSecret } };
}
