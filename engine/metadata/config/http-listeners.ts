import { isLoopback } from '../../base/host-address.ts';
import type { ConfiguredEndpoint } from './listeners.ts';
import { ConfigError, invalidValue } from './types.ts';

export interface ConfiguredHttpListener {
  readonly host: string;
  readonly port: number;
  readonly isEncrypted?: true;
  /** The listener was not configured, so a port in use is only a warning. */
  readonly isDefault: boolean;
}

const metricsKey = 'millrace.metrics.listener';
const gatewayKey = 'millrace.http.listeners';
const listenerPattern = /^(https?):\/\/(?:\[([0-9a-fA-F:.]+)\]|([0-9a-zA-Z\-._]*)):([0-9]{1,5})\/?$/;

/** Reads http://host:port; empty is null. Throws ConfigError. */
export function parseMetricsListener(
  text: string,
  originals: ReadonlyMap<string, string>,
): ConfiguredHttpListener | null {
  return text === '' ? null : { ...parse(metricsKey, text, ['http']), isDefault: !originals.has(metricsKey) };
}

/**
 * Parses a list of http://host:port and https://host:port addresses. Throws ConfigError.
 *
 * @param openHosts where remote clients may use the gateway. The default listener binds the widest of them too.
 */
export function parseGatewayListeners(
  texts: readonly string[],
  originals: ReadonlyMap<string, string>,
  openHosts: readonly string[] = [],
): readonly ConfiguredHttpListener[] {
  const isDefault = !originals.has(gatewayKey);
  const listeners = texts.map((text) => ({ ...parse(gatewayKey, text, ['http', 'https']), isDefault }));
  if (!isDefault || openHosts.length === 0) return listeners;
  const [local] = listeners;
  if (openHosts.some((host) => ['', '0.0.0.0', '::'].includes(host))) return [{ ...local, host: '0.0.0.0' }];
  // Two names may have one address, whose port can be bound only once.
  return [local, { ...local, host: openHosts[0] }];
}

/**
 * The remotely reachable hosts on which plain HTTP exposes nothing that a Kafka listener does not. If any listener uses
 * SASL, the gateway takes the passwords of all such listeners, so each of them must take clear text already.
 */
export function hostsAsOpenAsHttp(
  listeners: readonly ConfiguredEndpoint[],
  originals: ReadonlyMap<string, string>,
): string[] {
  const takesClearText = ({ listener, securityProtocol }: ConfiguredEndpoint): boolean => {
    const key = 'sasl.enabled.mechanisms';
    const mechanisms = originals.get(`listener.name.${listener.toLowerCase()}.${key}`) ?? originals.get(key) ?? '';
    return securityProtocol === 'SASL_PLAINTEXT' && /\bPLAIN\b/.test(mechanisms);
  };
  const withSasl = listeners.filter(({ securityProtocol }) => securityProtocol.startsWith('SASL'));
  if (!withSasl.every(takesClearText)) return [];
  const open = withSasl.length > 0 ? withSasl : listeners.filter((each) => each.securityProtocol === 'PLAINTEXT');
  return open.map(({ host }) => host).filter((host) => !isLoopback(host));
}

function parse(key: string, text: string, schemes: readonly string[]): Omit<ConfiguredHttpListener, 'isDefault'> {
  const [, scheme = '', address, name = '', port] = listenerPattern.exec(text) ?? [];
  if (!schemes.includes(scheme) || Number(port) > 65_535) {
    const forms = schemes.map((each) => `${each}://host:port`).join(', ');
    throw new ConfigError(invalidValue(key, text, `Must be ${forms} or empty`));
  }
  return { host: address ?? name, port: Number(port), ...(scheme === 'https' && { isEncrypted: true }) };
}

/** The listener's URL for a browser. */
export function httpAddress(
  { host, isEncrypted }: Pick<ConfiguredHttpListener, 'host' | 'isEncrypted'>,
  port: number,
): string {
  return `${isEncrypted === true ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`;
}
