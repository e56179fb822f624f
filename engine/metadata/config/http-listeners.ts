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
 * @param isOpen whether remote clients may use the gateway. If so, the default listener binds to all interfaces.
 */
export function parseGatewayListeners(
  texts: readonly string[],
  originals: ReadonlyMap<string, string>,
  isOpen = false,
): readonly ConfiguredHttpListener[] {
  const isDefault = !originals.has(gatewayKey);
  return texts.map((text) => {
    const parsed = parse(gatewayKey, text, ['http', 'https']);
    return { ...parsed, ...(isDefault && isOpen && { host: '0.0.0.0' }), isDefault };
  });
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
