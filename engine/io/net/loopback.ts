import { isIP } from 'node:net';

/**
 * Guards against DNS rebinding: the Host header must be an IP address, a name of this machine, or one of `allowed`.
 * Names without a dot or under `.internal` are accepted too: they cannot be registered, and containers use them for
 * each other and for their host.
 */
export function isAllowedHost(header: string | undefined, allowed: readonly string[] = []): boolean {
  const host = (header ?? '').replace(/:[0-9]*$/, '').replace(/^\[(.*)\]$/, '$1');
  const isPrivate = !host.includes('.') || /\.(localhost|internal)$/i.test(host);
  return isPrivate || isIP(host) !== 0 || allowed.includes(host.toLowerCase());
}
