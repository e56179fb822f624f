import { builtInProperties } from './broker-config.ts';
import { listenerName } from './listeners.ts';
import { withClientPort } from './moved-port.ts';

const ownMachine = '127.0.0.1';
const form = /^\s*([^:]*):\/\/(.*):(\d+)\s*$/;

/**
 * The properties of a node started without a file. If `overrides` changes the listeners, the advertised and controller
 * addresses follow.
 *
 * @param port the client port. If it is set, the other listeners use ephemeral ports, so that several nodes can run
 * side by side.
 */
export function builtInNode(overrides: ReadonlyMap<string, string>, port?: number): Map<string, string> {
  if (port === undefined) return withOverrides(overrides);
  if (overrides.has('listeners')) return withClientPort(withOverrides(overrides), port);
  const listeners = `PLAINTEXT://${ownMachine}:${port},CONTROLLER://${ownMachine}:0`;
  const http = `http://${ownMachine}:0`;
  const others = [
    ['millrace.metrics.listener', http],
    ['millrace.http.listeners', http],
  ] as const;
  return withOverrides(new Map([['listeners', listeners], ...others, ...overrides]));
}

function withOverrides(overrides: ReadonlyMap<string, string>): Map<string, string> {
  const properties = builtInProperties();
  const listeners = overrides.get('listeners');
  if (listeners !== undefined) {
    const advertised = listeners.split(',').map(advertisedEntry);
    properties.set('advertised.listeners', advertised.join(','));
    const controller = (overrides.get('controller.listener.names') ?? 'CONTROLLER').split(',')[0]!.trim();
    const own = advertised.find((entry) => listenerName(entry) === controller.toUpperCase());
    // Configured voters take precedence over these bootstrap servers.
    if (own !== undefined) properties.set('controller.quorum.bootstrap.servers', own.slice(own.indexOf('://') + 3));
  }
  for (const [key, value] of overrides) properties.set(key, value);
  return properties;
}

/** A listener with an empty or wildcard host is advertised to this machine only. */
function advertisedEntry(entry: string): string {
  const match = form.exec(entry);
  if (match === null) return entry;
  const [, name, host, port] = match;
  const isAny = ['', '0.0.0.0', '[::]', '::'].includes(host!);
  return `${name}://${isAny ? ownMachine : host}:${port}`;
}
