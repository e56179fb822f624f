import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import { authentication } from '#engine/broker/authentication.ts';
import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { CredentialTable } from '#engine/security/sasl/credential-table.ts';

/** The services for authentication, on a thread without credentials. */
export function testAuthentication(
  config: BrokerConfig,
  clock: Clock,
  logger: Logger,
): ReturnType<typeof authentication> {
  const effective = resolveBroker(config, noDynamicConfigs);
  return authentication({
    clock,
    logger,
    digests,
    kerberos,
    credentials: new CredentialTable(),
    config: () => effective,
    count: () => {},
    tokenChecker: () => ({ check: async () => 'no tokens are taken here' }),
  });
}
