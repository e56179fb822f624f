/** How the `kafka-*.sh` tools connect. They take TLS and SASL from `env.sh`, but only for the cluster that it names. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Address, addressText, parseAddresses } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { type ConnectOptions, clientSettings, connectTo, type Servers } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';

type ToolSettings = ConnectSettings & { readonly hasOwnSecurity?: true };

/** Throws SettingsError. */
export function toolSettings(properties: ReadonlyMap<string, string>): ToolSettings {
  const hasOwnSecurity = properties.keys().some((key) => /^(security|ssl|sasl)\./.test(key));
  return { ...clientSettings(properties), ...(hasOwnSecurity && { hasOwnSecurity }) };
}

/** As `connectTo`. */
export async function connectTool(
  servers: Servers,
  configFile?: string,
  options: ConnectOptions & ToolSettings = {},
): Promise<Client> {
  const ofFile = configFile === undefined ? {} : toolSettings(readPropertiesFile(configFile));
  const { hasOwnSecurity, ...own } = { ...ofFile, ...options };
  const addresses = servers.bootstrap ?? servers.bootstrapControllers ?? '';
  const file = hasOwnSecurity ? undefined : environmentConfigFor(addresses, process.env);
  if (file === undefined) return connectTo(servers, undefined, own);
  const { tls, authenticate } = clientSettings(readPropertiesFile(file));
  return connectTo(servers, undefined, { ...own, tls, authenticate });
}

/** MILLRACE_COMMAND_CONFIG, if all the addresses belong to its cluster. No other server may get its password. */
export function environmentConfigFor(addresses: string, environment: NodeJS.ProcessEnv): string | undefined {
  const { MILLRACE_SERVER: server, MILLRACE_COMMAND_CONFIG: file } = environment;
  if (!server || !file || !existsSync(file)) return undefined;
  const known = new Set([server, ...plannedAddresses(dirname(file))].flatMap(normalized));
  const given = normalized(addresses);
  return given.length > 0 && given.every((address) => known.has(address)) ? file : undefined;
}

/** Invalid text matches nothing. The client reports it when it connects. */
function normalized(addresses: string): string[] {
  try {
    return parseAddresses(addresses.toLowerCase()).map(addressText);
  } catch (error) {
    if (error instanceof RangeError) return [];
    throw error;
  }
}

interface PlannedHosts {
  readonly port: number;
  readonly nodes: readonly {
    readonly host: string;
    readonly names?: readonly string[];
    readonly external?: Address | null;
  }[];
}

/** The listeners for clients and of controllers, on every node that `millrace init` has recorded in this folder. */
function plannedAddresses(folder: string): string[] {
  const path = join(folder, 'cluster.json');
  if (!existsSync(path)) return [];
  try {
    const { nodes, port } = JSON.parse(readFileSync(path, 'utf8')) as PlannedHosts;
    return nodes
      .flatMap(({ host, names = [] }) => [host, ...names])
      .flatMap((host) => [addressText({ host, port }), addressText({ host, port: port + 1 })])
      .concat(nodes.flatMap(({ external }) => (external ? addressText(external) : [])));
  } catch {
    // The parser's message would quote the file, which holds a password.
    process.emitWarning(`${path} is unreadable or invalid, so only MILLRACE_SERVER names the cluster's addresses`);
    return [];
  }
}
