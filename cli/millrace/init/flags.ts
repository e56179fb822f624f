/** Validates the arguments of `millrace init`. Everything here throws CommandError. */

import { posix } from 'node:path';
import { type Address, addressText } from '#client/addresses.ts';
import { PropertiesError, parseOverride } from '#engine/metadata/config/properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import type { AuthorityFlags } from './authority.ts';
import { parseHost, parseHosts } from './hosts.ts';
import { portOffsets } from './names.ts';
import { type ClusterPlan, type PlannedNode, planDefaults, rolesOf } from './plan.ts';

export interface InitFlags extends AuthorityFlags {
  readonly directory: string;
  readonly configDir: string;
  readonly logDirs: string;
  readonly port: number;
  readonly racks?: string;
  readonly override?: readonly string[];
  /** In milliseconds. */
  readonly retention?: number;
  readonly san?: readonly string[];
  readonly external?: string;
  readonly add?: true;
  readonly controller?: true;
  readonly update?: true;
  readonly remove?: true;
}

/** The properties that other files depend on, or that differ between nodes, with what decides them. */
const reservedKeys = new Map([
  ['node.id', 'the order of the hosts'],
  ['broker.id', 'the order of the hosts'],
  ['process.roles', 'the order of the hosts'],
  ['controller.quorum.voters', 'the hosts'],
  ['controller.quorum.bootstrap.servers', 'the hosts'],
  ['advertised.listeners', 'the hosts'],
  ['listeners', '--port'],
  ['broker.rack', '--racks'],
  ['log.dir', '--log-dirs'],
  ['log.dirs', '--log-dirs'],
]);

/** The nodes that follow those of a plan. The first `controllerCount` of them are controllers too. */
export function nodesOf(
  words: readonly string[],
  flags: InitFlags,
  { nodes: present, retired, port }: Pick<ClusterPlan, 'nodes' | 'retired' | 'port'>,
  controllerCount: number,
): PlannedNode[] {
  const hosts = parseHosts(
    words,
    present.map(({ host }) => host),
  );
  const names = oneForEach('--racks', flags.racks, hosts.length);
  if (present.some(({ rack }) => (rack === null) !== (names === undefined))) {
    const advice = names === undefined ? 'have racks, so give --racks' : 'have no racks, so omit --racks';
    throw new CommandError(`The other nodes ${advice}.`);
  }
  const firstId = Math.max(0, ...[...present, ...retired].map(({ id }) => id)) + 1;
  const nodes = hosts.map((host, at) => ({
    id: firstId + at,
    host,
    rack: names?.[at] ?? null,
    roles: rolesOf(at < controllerCount),
    names: sharedNames(present),
    external: null,
  }));
  return withNames(nodes, flags, port);
}

/** A name that several nodes all have is a load balancer's, whose clients may reach an added node too. */
function sharedNames(nodes: readonly PlannedNode[]): string[] {
  return nodes.length < 2 ? [] : nodes[0].names.filter((name) => nodes.every(({ names }) => names.includes(name)));
}

function oneForEach(flag: string, list: string | undefined, hostCount: number): string[] | undefined {
  const names = list?.split(',').map((each) => each.trim());
  if (names === undefined || (names.length === hostCount && !names.includes(''))) return names;
  throw new CommandError(`${flag} needs one name for each host, so ${hostCount} in all.`);
}

/** Applies --san and --external. Names are only added, because a running node rejects a certificate that lacks one. */
export function withNames(
  nodes: readonly PlannedNode[],
  { san = [], external }: InitFlags,
  port: number,
): PlannedNode[] {
  const further = san.map((word) => {
    const [, owner, list] = /^(?:([^=]*)=)?(.*)$/s.exec(word)!;
    const host = owner === undefined ? null : parseHost(owner);
    if (host !== null && !nodes.some((node) => node.host === host))
      throw new CommandError(`--san: ${host} is not among the given hosts.`);
    return { host, names: list.split(',').map((name) => parseHost(name.trim())) };
  });
  const addresses = oneForEach('--external', external, nodes.length)?.map((word) => externalAddress(word, port));
  return nodes.map((node, at) => {
    const address = addresses?.[at] ?? node.external;
    const own = further.filter(({ host }) => host === null || host === node.host).flatMap(({ names }) => names);
    const names = new Set([...node.names, ...own, address?.host ?? node.host]);
    names.delete(node.host);
    return { ...node, names: [...names], external: address };
  });
}

function externalAddress(word: string, clientPort: number): Address {
  const [, host = word, digits] = /^([^:]+|\[.*\]):(\d+)$/.exec(word) ?? [];
  const port = digits === undefined ? clientPort + portOffsets.EXTERNAL : Number(digits);
  if (port < 1 || port > 65_535) throw new CommandError(`--external: ${port} is not a port.`);
  return { host: parseHost(host), port };
}

/** Outside clients must reach every broker, each at its own address. */
export function requireReachable({ nodes, port }: ClusterPlan): void {
  const taken = nodes.find(
    ({ host, external }) =>
      external?.host === host && external.port >= port && external.port < port + portOffsets.EXTERNAL,
  );
  if (taken?.external)
    throw new CommandError(`--external: ${addressText(taken.external)} is the address of another listener.`);
  const addresses = nodes.flatMap(({ external }) => (external === null ? [] : [addressText(external)]));
  const [twice] = duplicatesOf(addresses);
  if (twice !== undefined) throw new CommandError(`--external: two nodes cannot both advertise ${twice}.`);
  const lacking = nodes.find(({ external }) => external === null);
  if (lacking === undefined || addresses.length === 0) return;
  throw new CommandError(`Outside clients could not reach ${lacking.host}. Either all nodes have --external, or none.`);
}

export function layoutOf(
  flags: InitFlags,
): Pick<ClusterPlan, 'port' | 'configDir' | 'logDirs' | 'overrides' | 'retentionMs'> {
  const { port, configDir, logDirs, retention, override = [] } = flags;
  requireAbsolute('--config-dir', configDir);
  for (const path of logDirs.split(',')) requireAbsolute('--log-dirs', path.trim());
  const overrides = Object.fromEntries(override.map(overrideOf));
  const rival = Object.keys(overrides).find((key) => /^log\.retention\.(hours|minutes|ms)$/.test(key));
  if (retention !== undefined && rival !== undefined) throw new CommandError(`Give either --retention or ${rival}.`);
  return { port, configDir, logDirs, overrides, retentionMs: retention ?? planDefaults.retentionMs };
}

function requireAbsolute(flag: string, path: string): void {
  if (!posix.isAbsolute(path)) throw new CommandError(`${flag} needs an absolute path on the hosts, not "${path}".`);
}

function overrideOf(word: string): [key: string, value: string] {
  try {
    const [key, value] = parseOverride(word);
    if (!/^[\w.-]+$/.test(key)) throw new CommandError(`--override: ${JSON.stringify(key)} is not a property name.`);
    if (reservedKeys.has(key)) throw new CommandError(`--override: ${key} follows from ${reservedKeys.get(key)}.`);
    return [key, value];
  } catch (error) {
    throw error instanceof PropertiesError ? new CommandError(error.message) : error;
  }
}
