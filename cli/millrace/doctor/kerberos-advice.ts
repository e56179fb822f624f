import { type KerberosCause, kerberosCauses } from '#engine/security/sasl/kerberos.ts';

const servicePrincipal =
  "Clients ask for a ticket for SERVICE/HOST, where SERVICE is `sasl.kerberos.service.name` and HOST is the name that they connect to. That must be the `principal` of the broker's JAAS entry. Check the service name, use the broker's full host name, and look at `rdns` and `dns_canonicalize_hostname` in krb5.conf.";

const advice: Readonly<Record<KerberosCause, string>> = {
  clockSkew:
    'Synchronize the clocks of this machine, the broker and the KDC, for example with NTP. Kerberos allows a difference of five minutes (`clockskew` in krb5.conf).',
  unknownService: servicePrincipal,
  otherService: servicePrincipal,
  staleServiceKey:
    "The broker's keytab is stale, or this ticket is older than it. Compare the key versions of `kvno SERVICE/HOST` and `klist -k KEYTAB` on the broker, and export the keytab again, or run `kinit` again. Note that each `ktadd` changes the key.",
  unknownClient: 'Check the `principal` in `sasl.jaas.config`, and its realm.',
  staleClientKey:
    "This client's keytab is stale: the principal's key has changed since it was exported. Export it again, and test it with `kinit -k -t KEYTAB PRINCIPAL`.",
  noCredentials:
    'With `useTicketCache=true`, run `kinit`. With `useKeyTab=true`, check with `klist -k KEYTAB` that the file is readable and lists the `principal`.',
  expired: 'Run `kinit` again. If the ticket is new, compare the clocks of this machine, the broker and the KDC.',
  noKdc:
    "Check the realm's `kdc` in krb5.conf (or in the file that KRB5_CONFIG names), and that its port, usually 88, is open for UDP and TCP.",
};

/** Apache Kafka does not tell clients why it rejects a ticket. */
const genericRejection = /invalid credentials with SASL mechanism GSSAPI/;

/** Advice for a Kerberos failure, or undefined for other errors. */
export function kerberosAdvice(error: string): string | undefined {
  const cause = (Object.keys(advice) as KerberosCause[]).find((each) => error.includes(kerberosCauses[each]));
  if (cause !== undefined) return advice[cause];
  if (!genericRejection.test(error)) return undefined;
  return "The KDC has issued a ticket, but the broker rejects it, and its log says why. The usual causes are a principal that no rule of `sasl.kerberos.principal.to.local.rules` maps, clock skew, a stale keytab on the broker, and another service principal in the broker's JAAS entry.";
}
