import { listenerName } from './listeners.ts';
import { ConfigError } from './types.ts';

const defaultListeners = 'PLAINTEXT://:9092';

/**
 * Returns the properties with a new client port. Advertised addresses with the listener's old port change too, but
 * others, such as a forwarded port, do not. Throws ConfigError unless there is exactly one client listener.
 */
export function withClientPort(properties: ReadonlyMap<string, string>, port: number): Map<string, string> {
  const controllers = entriesOf(properties.get('controller.listener.names')).map((name) => name.toUpperCase());
  const listeners = entriesOf(properties.get('listeners') ?? defaultListeners);
  const ofClients = listeners.filter((entry) => !controllers.includes(listenerName(entry)));
  if (ofClients.length !== 1) {
    throw new ConfigError(
      `--port sets the port of the only listener for clients, but listeners has ${ofClients.length}: use --override listeners=… instead`,
    );
  }
  const [own] = ofClients as [string];
  const moved = (entry: string): string =>
    listenerName(entry) === listenerName(own) && portOf(entry) === portOf(own)
      ? `${entry.slice(0, entry.lastIndexOf(':'))}:${port}`
      : entry;
  const changed = new Map([...properties, ['listeners', listeners.map(moved).join(',')]]);
  const advertised = properties.get('advertised.listeners');
  if (advertised !== undefined) changed.set('advertised.listeners', entriesOf(advertised).map(moved).join(','));
  return changed;
}

function entriesOf(list = ''): string[] {
  return list
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');
}

const portOf = (entry: string): string => entry.slice(entry.lastIndexOf(':') + 1);
