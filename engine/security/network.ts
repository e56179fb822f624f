import ipaddr from 'ipaddr.js';
import { type IpAddress, parseAddress } from '../base/host-address.ts';

/** A CIDR block: the addresses that share the first `prefixBits` bits of `address`. */
export interface Network {
  readonly address: IpAddress;
  readonly prefixBits: number;
}

/** Whether the host of an ACL is meant as a network, as in `10.0.0.0/8` (KIP-1276), rather than an address. */
export function isNetworkText(host: string): boolean {
  return host.includes('/');
}

/** Parses a CIDR block, or returns the error message of Apache Kafka's CidrUtils. */
export function parseNetwork(text: string): Network | string {
  return text.includes(':') ? parseIpv6(text) : parseIpv4(text);
}

/** An address belongs to networks of its own family only. */
export function isInNetwork({ address, prefixBits }: Network, host: IpAddress): boolean {
  return host.kind() === address.kind() && host.match(address, prefixBits);
}

function parseIpv4(text: string): Network | string {
  const found = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\/(\d{1,2})$/.exec(text);
  if (found === null) return parseError(text);
  const [prefixBits = 0, ...octets] = [found[5], ...found.slice(1, 5)].map(Number);
  const large = octets.find((octet) => octet > 255);
  if (large !== undefined) return `Value [${large}] not in range [0,255]`;
  if (prefixBits > 32) return `Value [${prefixBits}] not in range [0,32]`;
  return { address: new ipaddr.IPv4(octets), prefixBits };
}

function parseIpv6(text: string): Network | string {
  const slash = text.indexOf('/');
  if (slash < 0) return `${parseError(text)} - missing prefix length`;
  const prefix = text.slice(slash + 1);
  const prefixBits = Number(prefix);
  if (!/^[+-]?\d+$/.test(prefix) || Math.abs(prefixBits) > 2 ** 31 - 1) {
    return `${parseError(text)} - invalid prefix length`;
  }
  if (prefixBits < 0 || prefixBits > 128) return `${parseError(text)} - prefix length must be between 0 and 128`;
  const host = text.slice(0, slash);
  const address = parseAddress(host);
  if (!(address instanceof ipaddr.IPv6) || host.endsWith('%')) return parseError(host);
  // Clients with IPv4-mapped addresses are treated as IPv4 clients.
  return address.isIPv4MappedAddress() ? `${parseError(host)} - not an IPv6 address` : { address, prefixBits };
}

function parseError(text: string): string {
  return `Could not parse [${text}]`;
}
