/** The system properties that change what a JVM does on the network. */
import { systemProperties } from './java-options.ts';

export interface JavaNetwork {
  /** java.net.preferIPv4Stack: listeners on all interfaces, or on a host name, take only IPv4. */
  readonly isIpv4Only: boolean;
  /** java.net.preferIPv6Addresses: the order of a host's addresses. */
  readonly addressOrder: 'ipv4first' | 'ipv6first' | 'verbatim';
}

const honoured =
  /^(com\.sun\.net\.ssl\.checkRevocation|java\.net\.preferIPv(4Stack|6Addresses)|https?\.proxy(Host|Port)|http\.nonProxyHosts|javax\.net\.ssl\.trustStore(Password|Type)?|java\.security\.(auth\.login\.config|krb5\.conf|egd))$/;
const ofNetwork =
  /^(javax?\.(net|security)\.|jdk\.(net|tls|http|certpath|security)\.|(com\.)?sun\.(net|security)\.|com\.sun\.management\.jmxremote|jsse\.|https?\.|socks|networkaddress\.|ocsp\.)/;
const defaultNonProxyHosts = 'localhost|127.*|[::1]';

export function javaNetworkOf(options: string): JavaNetwork {
  const given = systemProperties(options);
  const isIpv4Only = given.get('java.net.preferIPv4Stack')?.toLowerCase() === 'true';
  const preference = isIpv4Only ? 'false' : given.get('java.net.preferIPv6Addresses')?.toLowerCase();
  if (preference === 'true') return { isIpv4Only, addressOrder: 'ipv6first' };
  return { isIpv4Only, addressOrder: preference === 'system' ? 'verbatim' : 'ipv4first' };
}

/** The HTTP proxy for a request, as `host:port`; null for a direct connection. `host` has the form of a URL's. */
export function proxyOfJavaOptions(options: string, scheme: 'http' | 'https', host: string): string | null {
  const given = systemProperties(options);
  const prefix = [`${scheme}.proxy`, 'proxy'].find((each) => given.get(`${each}Host`));
  if (prefix === undefined) return null;
  const listed = given.get('http.nonProxyHosts');
  // Loopback uses the proxy only if the list is empty.
  const exceptions = listed === '' ? [] : `${listed ?? ''}|${defaultNonProxyHosts}`.toLowerCase().split('|');
  if (exceptions.some((pattern) => matchesHost(pattern.trim(), host.toLowerCase()))) return null;
  const name = given.get(`${prefix}Host`)!;
  const port = Number(given.get(`${prefix}Port`)) || (scheme === 'https' ? 443 : 80);
  return `${name.includes(':') && !name.startsWith('[') ? `[${name}]` : name}:${port}`;
}

/** A pattern may begin or end with a wildcard. */
function matchesHost(pattern: string, host: string): boolean {
  const text = pattern.replace(/^\*|\*$/g, '');
  if (pattern.startsWith('*')) return pattern.endsWith('*') ? host.includes(text) : host.endsWith(text);
  return pattern.endsWith('*') ? host.startsWith(text) : host === text;
}

const exporterAgent =
  /(?:^|\s)["']?-javaagent:[^\s=]*(?:prometheus|jmx[^\s=]*exporter)[^\s=]*=(?:\[([^\]\s]+)\]:|([\w.-]+):)?(\d{1,5}):([^\s"']+)/i;

/** The argument of the Prometheus JMX exporter's agent, which is `[HOST:]PORT:FILE`. */
export function exporterAgentOf(options: string): { host: string; port: number; file: string } | null {
  const [, address, name, port, file] = exporterAgent.exec(options) ?? [];
  return file === undefined ? null : { host: address ?? name ?? '0.0.0.0', port: Number(port), file };
}

/** Names the options that concern the network and have no effect. Their values may be secret. */
export function javaOptionWarnings(options: string): string[] {
  const names = [...systemProperties(options).keys()].filter((name) => ofNetwork.test(name) && !honoured.test(name));
  const warnings = names.length === 0 ? [] : [`These Java options have no effect: ${names.join(', ')}`];
  if (!/(^|\s)-javaagent:/.test(options.replace(exporterAgent, ''))) return warnings;
  return [...warnings, 'Java agents are not loaded. Instead of the JMX exporter, set millrace.metrics.listener'];
}
