/** Validates the arguments of `millrace init`. Everything here throws CommandError. */
import { posix } from 'node:path';
import { PropertiesError, parseOverride } from '#engine/metadata/config/properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { AuthorityFlags } from './authority.ts';
import { parseHosts } from './hosts.ts';
import { superUsers } from './names.ts';
import type { ClusterPlan, PlannedNode } from './plan.ts';

export interface InitFlags extends AuthorityFlags {
  readonly directory: string;
  readonly configDir: string;
  readonly logDirs: string;
  readonly port: number;
  readonly racks?: string;
  readonly override?: readonly string[];
  readonly add?: true;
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

/** The nodes that follow those in `present`. */
export function nodesOf(
  words: readonly string[],
  racks: string | undefined,
  present: readonly PlannedNode[],
): PlannedNode[] {
  const hosts = parseHosts(
    words,
    present.map(({ host }) => host),
  );
  const names = racks?.split(',').map((each) => each.trim());
  if (names !== undefined && (names.length !== hosts.length || names.includes(''))) {
    throw new CommandError(`--racks needs one name for each host, so ${hosts.length} in all.`);
  }
  if (present.some(({ rack }) => (rack === null) !== (names === undefined))) {
    const advice = names === undefined ? 'have racks, so give --racks' : 'have no racks, so omit --racks';
    throw new CommandError(`The other nodes ${advice}.`);
  }
  const firstId = Math.max(0, ...present.map(({ id }) => id)) + 1;
  return hosts.map((host, at) => ({ id: firstId + at, host, rack: names?.[at] ?? null }));
}

export function layoutOf(flags: InitFlags): Pick<ClusterPlan, 'port' | 'configDir' | 'logDirs' | 'overrides'> {
  const { port, configDir, logDirs, override = [] } = flags;
  requireAbsolute('--config-dir', configDir);
  for (const path of logDirs.split(',')) requireAbsolute('--log-dirs', path.trim());
  return { port, configDir, logDirs, overrides: Object.fromEntries(override.map(overrideOf)) };
}

function requireAbsolute(flag: string, path: string): void {
  if (!posix.isAbsolute(path)) throw new CommandError(`${flag} needs an absolute path on the hosts, not "${path}".`);
}

function overrideOf(word: string): [key: string, value: string] {
  try {
    const [key, value] = parseOverride(word);
    if (!/^[\w.-]+$/.test(key)) throw new CommandError(`--override: ${JSON.stringify(key)} is not a property name.`);
    if (reservedKeys.has(key)) throw new CommandError(`--override: ${key} follows from ${reservedKeys.get(key)}.`);
    return [key, key === 'super.users' ? withOwnSuperUsers(value) : value];
  } catch (error) {
    throw error instanceof PropertiesError ? new CommandError(error.message) : error;
  }
}

/** Without its own super users, the cluster could neither form a quorum nor be administered. */
function withOwnSuperUsers(value: string): string {
  const given = value.split(';').map((each) => each.trim());
  return [...new Set([...superUsers, ...given])].filter((each) => each !== '').join(';');
}
