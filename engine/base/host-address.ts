import ipaddr from 'ipaddr.js';

/** Resolves a host name asynchronously. `found` is never called for an unknown host. */
export type HostLookup = (host: string, found: (address: string) => void) => void;

export type IpAddress = ipaddr.IPv4 | ipaddr.IPv6;

/** Reads an address as Java does, so that an ACL means the same as in Apache Kafka. Null if the text is none. */
export function parseAddress(host: string): IpAddress | null {
  // The library would read a leading zero as octal.
  const text = withoutBrackets(host).replace(/\b0+(?=[\da-f])/gi, '');
  if (!text.includes(':')) return ipaddr.IPv4.isValidFourPartDecimal(text) ? ipaddr.IPv4.parse(text) : null;
  // The zone ID is meaningful only on this machine. The library would read ::1.2.3.4 as ::ffff:1.2.3.4.
  const address = text.split('%')[0].replace(/^::(?=\d+\.)/, '0::');
  return ipaddr.IPv6.isValid(address) ? ipaddr.IPv6.parse(address) : null;
}

/** The bytes of an IP address, four or sixteen, as in an Envelope; null if the text is not an address. */
export function addressBytes(host: string): Uint8Array | null {
  const address = parseAddress(host);
  return address && Uint8Array.from(address.toByteArray());
}

/** Formats an address of 4 or 16 bytes. Returns null for any other length. */
export function addressText(bytes: Uint8Array): string | null {
  return bytes.length === 4 || bytes.length === 16 ? ipaddr.fromByteArray([...bytes]).toNormalizedString() : null;
}

/**
 * Formats an IP address like Apache Kafka: IPv6 is expanded, and an IPv4-mapped address from a dual-stack listener
 * (`::ffff:10.0.0.1`) becomes IPv4. Other text is returned unchanged.
 */
export function normalizeAddress(address: string): string {
  const parsed = address.includes(':') ? parseAddress(address) : null;
  if (!(parsed instanceof ipaddr.IPv6)) return address;
  if (parsed.isIPv4MappedAddress()) return parsed.toIPv4Address().toString();
  const [, zone] = withoutBrackets(address).split('%');
  return `${parsed.toNormalizedString()}${zone === undefined ? '' : `%${zone}`}`;
}

/** An IPv6 address may be in brackets, as in URLs. */
function withoutBrackets(host: string): string {
  return /^\[.*:.*\]$/.test(host) ? host.slice(1, -1) : host;
}

/** Whether the host can be reached only from this machine. */
export function isLoopback(host: string): boolean {
  const address = normalizeAddress(host);
  return address === 'localhost' || address === '0:0:0:0:0:0:0:1' || /^127\.[\d.]+$/.test(address);
}

/** An IPv6 address gets brackets, as in a URL. */
export function hostAndPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
