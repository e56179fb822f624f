/** The options of Java's Krb5LoginModule. */
import { JaasError, type LoginModule, parseJaas } from './jaas.ts';
import type { KerberosCredentials, ServiceKey } from './kerberos.ts';

type Options = LoginModule['options'];

export const serviceNameKey = 'sasl.kerberos.service.name';

/** The options of the Krb5LoginModule in `sasl.jaas.config`. Throws JaasError. */
export function kerberosOptions(jaas: string | null): Options {
  const found = jaas === null ? undefined : parseJaas(jaas).find(({ name }) => name.endsWith('Krb5LoginModule'));
  if (found !== undefined) return found.options;
  throw new JaasError(
    'GSSAPI (Kerberos), the default SASL mechanism, needs sasl.jaas.config with com.sun.security.auth.module.Krb5LoginModule',
  );
}

/** Throws JaasError. */
export function serviceKeyOf(options: Options): ServiceKey {
  const principal = options.get('principal');
  if (isSet(options, 'useKeyTab') && principal) return { principal, keytab: pathOf(options, 'keyTab') };
  throw new JaasError('Krb5LoginModule needs useKeyTab=true and a principal');
}

/** As in Java, the ticket cache takes precedence over the keytab. Throws JaasError. */
export function credentialsOf(options: Options): KerberosCredentials {
  const usesKeytab = isSet(options, 'useKeyTab');
  if (isSet(options, 'useTicketCache')) {
    const principal = options.get('principal');
    return {
      kind: 'cache',
      principal,
      cache: pathOf(options, 'ticketCache'),
      ...(usesKeytab && principal && { fallback: serviceKeyOf(options) }),
    };
  }
  if (usesKeytab) return { kind: 'keytab', ...serviceKeyOf(options) };
  throw new JaasError('Krb5LoginModule needs useKeyTab=true or useTicketCache=true');
}

/** The first component of the brokers' principals. Throws JaasError, with Apache Kafka's messages. */
export function serviceNameOf(options: Options, configured: string | null): string {
  const own = options.get('serviceName');
  if (own !== undefined && configured !== null && own !== configured) {
    throw new JaasError(
      `Conflicting serviceName values found in JAAS and Kafka configs value in JAAS file ${own}, value in Kafka config ${configured}`,
    );
  }
  const name = own ?? configured;
  if (!name) throw new JaasError(`No serviceName defined in either JAAS or Kafka config: set ${serviceNameKey}`);
  return name;
}

function isSet(options: Options, key: string): boolean {
  return options.get(key)?.toLowerCase() === 'true';
}

function pathOf(options: Options, key: string): string | undefined {
  return options.get(key)?.replace(/^file:(?:\/\/)?/, '');
}
