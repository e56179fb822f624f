/** Advice for each problem that keeps a client from connecting. */

import { isIP } from 'node:net';
import { type Address, addressText } from '#client/addresses.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { kerberosAdvice } from './kerberos-advice.ts';
import type { ProbeResult } from './probe.ts';

/** A line of a node's properties file. */
export interface PropertyLine {
  readonly file: string;
  /** Null if the file lacks the key. */
  readonly line: number | null;
}

export function diagnoseProbe(address: Address, reached: Exclude<ProbeResult, { kind: 'kafka' }>): Diagnostic {
  const where = addressText(address);
  switch (reached.kind) {
    case 'unknown-name':
      return {
        what: reached.why,
        advice: 'Check the spelling, or add the name to DNS or to /etc/hosts of this machine.',
      };
    case 'refused':
      return {
        what: reached.why,
        advice: `Check that the node is running, and that \`listeners\` in its properties file has port ${address.port} and an address that other machines can reach (0.0.0.0 for all; 127.0.0.1 accepts only local connections).`,
      };
    case 'silent':
    case 'unreachable':
      return {
        what: reached.why,
        advice: `The network is dropping the connection: check firewalls and security groups for port ${address.port}, and the routing between the networks.`,
      };
    case 'insecure':
      return {
        what: reached.why,
        advice:
          kerberosAdvice(reached.why) ??
          'Compare the `ssl.` and `sasl.` keys in the file of `--command-config` with those of the listener. If you have several clusters, check that the file or `env.sh` belongs to this one.',
      };
    case 'tls':
      return {
        what: `${where} speaks TLS${certificateText(reached)}`,
        advice:
          'Set `security.protocol=SSL` (or SASL_SSL) in the client, and `ssl.truststore.location` if its certificate is not signed by a public authority.',
      };
    case 'http':
      return {
        what: `${where} is a web server, not a Kafka listener`,
        advice:
          'Use the port of `listeners`. Port 9644 has metrics; 8081 and 8082 are often a schema registry and a REST proxy.',
      };
    case 'mute':
      return {
        what: `${where} accepts connections but does not speak Kafka's protocol (${reached.why})`,
        advice: 'Check that the port belongs to a Kafka broker, and that no proxy is in front of it.',
      };
  }
}

function certificateText({ certificate }: Extract<ProbeResult, { kind: 'tls' }>): string {
  const name = certificate.subject?.CN;
  return name === undefined ? '' : `, with a certificate for ${String(name)} until ${certificate.valid_to}`;
}

/** Suggests an `advertised.listeners` line with an address that this client can reach. */
export function advertisedListenerAdvice(
  asked: Address,
  member: Address & { readonly nodeId: number },
  place: PropertyLine | null,
): string {
  const file = place === null ? `the properties file of node ${member.nodeId}` : locationText(place);
  // If the hosts match, only the port can be wrong, and the bootstrap port is known to work.
  const port = asked.host === member.host ? asked.port : member.port;
  const line = `advertised.listeners=PLAINTEXT://${addressText({ host: asked.host, port })}`;
  const why =
    isLoopback(member.host) && !isLoopback(asked.host)
      ? `${member.host} always refers to the local machine, so only clients on the broker's machine can connect.`
      : 'Clients connect to the address that a broker advertises.';
  return `${why} In ${file}, set for the listener that this client uses: ${line} (keep the other listeners in the list), and restart the node.`;
}

function locationText({ file, line }: PropertyLine): string {
  return line === null ? `${file} (the key is not set yet)` : `${file}, line ${line}`;
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}
