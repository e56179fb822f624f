import { setDefaultCACertificates } from 'node:tls';
import { parseAddresses } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import { withDefaultAuthorities } from '#engine/io/tls/default-trust.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { clientSettings } from '../common/connect.ts';
import { readPropertiesFile } from '../common/properties-file.ts';
import { Registry } from './registry.ts';

interface RegistryOptions {
  readonly server: string;
  readonly commandConfig?: string;
  readonly registry?: string;
}

/**
 * The registry of `--registry`. Over HTTPS, the CAs of `--command-config` are trusted too, and a registry on one of the
 * cluster's hosts gets that file's password if it asks for one. Throws CommandError.
 */
export async function openRegistry(client: Client, options: RegistryOptions): Promise<Registry | undefined> {
  const { registry, commandConfig, server } = options;
  if (registry === undefined) return undefined;
  const url = URL.parse(registry);
  if (url?.protocol !== 'https:' || commandConfig === undefined) return new Registry(registry);
  const properties = readPropertiesFile(commandConfig);
  const { tls, authenticate } = clientSettings(properties);
  const trusted = (await tls?.())?.trusted;
  // fetch() takes no CAs of its own.
  if (trusted) setDefaultCACertificates(withDefaultAuthorities(trusted));
  const jaas = authenticate && properties.get('sasl.jaas.config');
  const login = jaas === undefined ? undefined : parseJaas(jaas)[0]?.options;
  if (!login?.has('password')) return new Registry(registry);
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  const hosts = [...parseAddresses(server), ...brokers].map(({ host }) => host.toLowerCase());
  const isOwn = hosts.includes(url.hostname.replace(/^\[|\]$/g, ''));
  return new Registry(registry, isOwn ? `${login.get('username')}:${login.get('password')}` : undefined);
}
