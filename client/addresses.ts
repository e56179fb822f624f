import type { NodeIdentity } from '#engine/protocol/identity-check.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface NodeAddress extends Address {
  /** If set, the peer of each connection is asked whether it is this node. */
  readonly identity?: NodeIdentity;
}

export function addressText({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Parses `host:port,host:port`, with IPv6 addresses in brackets. Throws RangeError. */
export function parseAddresses(text: string): Address[] {
  const parts = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  if (parts.length === 0) throw new RangeError('no broker was specified: host:port is expected');
  return parts.map(parseAddress);
}

function parseAddress(text: string): Address {
  const match = /^(?:[a-z_]+:\/\/)?(?:\[([0-9a-f:.%\w]+)\]|([^:[\]/]+)):(\d{1,5})$/i.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port < 1 || port > 65_535)
    throw new RangeError(`not an address: ${text} (host:port is expected)`);
  return { host: match[1] ?? match[2]!, port };
}
