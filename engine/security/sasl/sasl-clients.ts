import type { Digests } from '../../base/digests.ts';
import type { SaslClient } from './exchange.ts';
import { gssapiClient } from './gssapi.ts';
import { JaasError, type LoginModule, parseJaas } from './jaas.ts';
import type { Kerberos } from './kerberos.ts';
import { credentialsOf, kerberosOptions, serviceNameOf } from './kerberos-settings.ts';
import { mechanismNames, scramMechanism } from './mechanisms.ts';
import { oauthClient } from './oauth-client.ts';
import { plainClient } from './plain.ts';
import { ScramClient } from './scram-client.ts';

/** Creates a single-use SASL client for a server on `host`. */
export type SaslClients = (host: string) => Promise<SaslClient>;

export interface ClientAuthentication {
  /** `sasl.mechanism`, or the corresponding key of a node. */
  readonly mechanism: string;
  /** `sasl.jaas.config` */
  readonly jaas: string | null;
  readonly digests: Digests;
  /** Fetches a token for OAUTHBEARER, with the options of the login module. */
  readonly fetchToken?: (options: ReadonlyMap<string, string>) => Promise<string>;
  /** For GSSAPI. */
  readonly kerberos?: Kerberos;
  /** `sasl.kerberos.service.name` */
  readonly serviceName?: string | null;
  /** A server rejected the last authentication attempt. */
  readonly wasRefused?: boolean | undefined;
}

const extensionStart = 'extension_';

/** Throws JaasError if the mechanism needs further settings. */
export function saslClients(authentication: ClientAuthentication): SaslClients {
  const { mechanism, jaas, digests, fetchToken } = authentication;
  if (mechanism === 'GSSAPI') return gssapiClients(authentication);
  if (!mechanismNames.includes(mechanism)) {
    throw new JaasError(
      `${mechanism} is not a supported SASL mechanism; this release supports ${mechanismNames.join(', ')}`,
    );
  }
  const options = jaas === null ? new Map<string, string>() : moduleFor(mechanism, parseJaas(jaas)).options;
  if (mechanism === 'OAUTHBEARER') {
    if (fetchToken === undefined) throw new JaasError('OAUTHBEARER cannot get a token here');
    const extensions = new Map(
      [...options]
        .filter(([key]) => key.startsWith(extensionStart))
        .map(([key, value]) => [key.slice(extensionStart.length), value]),
    );
    return async () => oauthClient(await fetchToken(options), extensions);
  }
  const name = options.get('username');
  const password = options.get('password');
  if (name === undefined || password === undefined) {
    throw new JaasError(`${mechanism} needs sasl.jaas.config with username and password`);
  }
  const scram = scramMechanism(mechanism);
  if (scram === undefined) return async () => plainClient(name, password);
  const isToken = options.get('tokenauth')?.toLowerCase() === 'true';
  return async () => new ScramClient(scram, { name, password, isToken }, digests);
}

function gssapiClients({ jaas, kerberos, serviceName = null, wasRefused }: ClientAuthentication): SaslClients {
  if (kerberos === undefined) throw new JaasError('GSSAPI cannot get a ticket here');
  const options = kerberosOptions(jaas);
  const credentials = credentialsOf(options);
  const name = serviceNameOf(options, serviceName);
  const problem = kerberos.problem();
  if (problem !== null) throw new JaasError(problem);
  return (host) => gssapiClient(kerberos, credentials, `${name}@${host}`, wasRefused);
}

/** Selects Apache Kafka's login module for the mechanism, or else the first configured module. */
function moduleFor(mechanism: string, modules: readonly LoginModule[]): LoginModule {
  const kind = mechanism.split('-')[0]!.toLowerCase();
  return modules.find(({ name }) => name.toLowerCase().endsWith(`.${kind}loginmodule`)) ?? modules[0]!;
}
