/** The record of a cluster in the administrator's folder, from which nodes are added and certificates renewed. */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import type { Address } from '#client/addresses.ts';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { unitMs } from '#features/common/text/units.ts';
import { readJsonFile, withFileErrors } from '../secret-files.ts';
import { parseHost, parseHosts } from './hosts.ts';
import { adminFiles, adminFolder, users } from './names.ts';

export interface PlannedNode {
  readonly id: number;
  readonly host: string;
  readonly rack: string | null;
  readonly roles: readonly ('broker' | 'controller')[];
  /** Further names and addresses in its certificate. */
  readonly names: readonly string[];
  /** What it advertises to outside clients. */
  readonly external: Address | null;
}

export interface AuthorityFiles {
  readonly certificate: string;
  readonly key: string;
}

export interface ClusterPlan {
  readonly clusterId: string;
  readonly nodes: readonly PlannedNode[];
  /** Removed nodes, whose IDs are never given out again. */
  readonly retired: readonly Pick<PlannedNode, 'id' | 'host'>[];
  /** Settings that the release which created the cluster chose, and that older clusters lack. */
  readonly settings: Readonly<Record<string, string>>;
  /** Negative for no limit. */
  readonly retentionMs: number;
  /** That of new topics when the cluster was created. */
  readonly replicationFactor: number;
  /** For clients. Controllers use the next port, and replication the one after it. */
  readonly port: number;
  readonly configDir: string;
  readonly logDirs: string;
  readonly overrides: Readonly<Record<string, string>>;
  readonly nodeUser: string;
  readonly nodePassword: string;
  /** While the nodes' password is replaced, they also accept this user: the new one after `add`, the old after `use`. */
  readonly otherLogin: { readonly step: 'add' | 'use'; readonly user: string; readonly password: string } | null;
  /** The files of the user's own CA, or null for the one in the administrator's folder. */
  readonly authority: AuthorityFiles | null;
  /** A CA that is in the truststores already, and signs from the next renewal on. */
  readonly nextAuthority: AuthorityFiles | 'generated' | null;
}

/** The values of the fields that 0.7.0 did not write. */
export const planDefaults = {
  retired: [],
  settings: {},
  retentionMs: 168 * unitMs.h,
  nodeUser: users.node,
  otherLogin: null,
  nextAuthority: null,
} as const satisfies Partial<ClusterPlan>;

export function rolesOf(hasController: boolean): PlannedNode['roles'] {
  return hasController ? ['broker', 'controller'] : ['broker'];
}

export function isController({ roles }: PlannedNode): boolean {
  return roles.includes('controller');
}

export function controllersOf({ nodes }: ClusterPlan): PlannedNode[] {
  return nodes.filter(isController);
}

type Checks<T> = Readonly<Record<keyof T, (value: unknown) => boolean>>;

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) > 0;
const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

function invalidField<T>(value: unknown, checks: Checks<T>): string | undefined {
  const entries: [string, (value: unknown) => boolean][] = Object.entries(checks);
  return entries.find(([name, isValid]) => !isObject(value) || !isValid(value[name]))?.[0];
}

const isListOf = (isValid: (value: unknown) => boolean) => (list: unknown) =>
  Array.isArray(list) && list.every(isValid);
const isNullOr =
  <T>(checks: Checks<T>) =>
  (value: unknown) =>
    value === null || !invalidField(value, checks);
const isProperties = (value: unknown) =>
  isObject(value) && Object.values(value).every((each) => typeof each === 'string');
const isAuthority = isNullOr({ certificate: isText, key: isText });

const nodeChecks: Checks<PlannedNode> = {
  id: isCount,
  host: isText,
  rack: (rack) => rack === null || isText(rack),
  roles: (roles) => Array.isArray(roles) && /^broker(,controller)?$/.test(roles.join()),
  names: isListOf(isText),
  external: isNullOr({ host: isText, port: isCount }),
};
const planChecks: Checks<ClusterPlan> = {
  clusterId: isText,
  nodes: (nodes) => Array.isArray(nodes) && nodes.length > 0 && !nodes.some((each) => invalidField(each, nodeChecks)),
  retired: isListOf((each) => !invalidField(each, { id: isCount, host: isText })),
  settings: isProperties,
  retentionMs: Number.isSafeInteger,
  replicationFactor: isCount,
  port: isCount,
  configDir: isText,
  logDirs: isText,
  overrides: isProperties,
  nodeUser: isText,
  nodePassword: isText,
  otherLogin: isNullOr({ step: (step) => step === 'add' || step === 'use', user: isText, password: isText }),
  authority: isAuthority,
  nextAuthority: (next) => next === 'generated' || isAuthority(next),
};

function planPath(directory: string): string {
  return join(directory, adminFolder, adminFiles.plan);
}

export function planText(plan: ClusterPlan): string {
  return `${JSON.stringify(plan, null, 2)}\n`;
}

export function planFile(directory: string, plan: ClusterPlan): [path: string, text: string] {
  return [planPath(directory), planText(plan)];
}

function existingPlanPath(directory: string): string {
  const path = planPath(directory);
  if (!existsSync(path)) {
    throw new CommandError(
      `${path} is missing or inaccessible. Use --directory for the one that \`millrace init\` wrote.`,
    );
  }
  return path;
}

const endingSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Keeps two commands from giving out the same node ID, or from writing the same file. A signal releases the lock, and
 * then ends the process as usual. Throws CommandError.
 */
export function lockPlan(directory: string): Disposable {
  const lock = `${existingPlanPath(directory)}.lock`;
  withFileErrors(`Cannot write ${lock}`, () => {
    try {
      writeFileSync(lock, '', { flag: 'wx' });
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
      throw new CommandError(
        `Another command is adding nodes or removing them, replacing a password or renewing certificates. If it was interrupted, remove ${lock}.`,
      );
    }
  });
  const release = (): void => {
    rmSync(lock, { force: true });
    for (const signal of endingSignals) process.off(signal, end);
  };
  const end = (signal: NodeJS.Signals): void => {
    release();
    process.kill(process.pid, signal);
    // The first process of a container survives that signal, and must not go on without the lock.
    process.exit(128 + constants.signals[signal]);
  };
  for (const signal of endingSignals) process.on(signal, end);
  return { [Symbol.dispose]: release };
}

/** Throws CommandError. */
export function readPlan(directory: string): ClusterPlan {
  const path = existingPlanPath(directory);
  const plan = withDefaults(readJsonFile(path));
  const invalid = invalidField(plan, planChecks);
  if (invalid !== undefined) throw new CommandError(`${path} has no valid "${invalid}".`);
  // Hosts become paths and certificate names.
  parseHosts((plan as ClusterPlan).nodes.map(({ host }) => host));
  for (const { names } of (plan as ClusterPlan).nodes) names.forEach(parseHost);
  return plan as ClusterPlan;
}

/** A file of 0.7.0 has no roles. Its first `controllerCount` nodes are the controllers. */
function withDefaults(stored: unknown): unknown {
  if (!isObject(stored) || !Array.isArray(stored.nodes)) return stored;
  const { controllerCount, ...fields } = stored;
  const nodes = stored.nodes.map((node, at) => {
    const roles = isCount(controllerCount) ? rolesOf(at < Number(controllerCount)) : undefined;
    return { roles, names: [], external: null, ...node };
  });
  return { ...planDefaults, ...fields, nodes };
}
