/** The record of a cluster in the administrator's folder, from which nodes are added and certificates renewed. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { readTextFile, withFileErrors } from '../secret-files.ts';
import { parseHosts } from './hosts.ts';
import { adminFiles, adminFolder } from './names.ts';

export interface PlannedNode {
  readonly id: number;
  readonly host: string;
  readonly rack: string | null;
}

export interface ClusterPlan {
  readonly clusterId: string;
  readonly nodes: readonly PlannedNode[];
  /** The first nodes are the controllers. */
  readonly controllerCount: number;
  readonly replicationFactor: number;
  /** For clients. Controllers use the next port, and replication the one after it. */
  readonly port: number;
  readonly configDir: string;
  readonly logDirs: string;
  readonly overrides: Readonly<Record<string, string>>;
  readonly nodePassword: string;
  /** The files of the user's own CA, or null for the one in the administrator's folder. */
  readonly authority: { readonly certificate: string; readonly key: string } | null;
}

type Checks<T> = Readonly<Record<keyof T, (value: unknown) => boolean>>;

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) > 0;
const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

function invalidField<T>(value: unknown, checks: Checks<T>): string | undefined {
  const entries: [string, (value: unknown) => boolean][] = Object.entries(checks);
  return entries.find(([name, isValid]) => !isObject(value) || !isValid(value[name]))?.[0];
}

const nodeChecks: Checks<PlannedNode> = { id: isCount, host: isText, rack: (rack) => rack === null || isText(rack) };
const planChecks: Checks<ClusterPlan> = {
  clusterId: isText,
  nodes: (nodes) => Array.isArray(nodes) && nodes.length > 0 && !nodes.some((each) => invalidField(each, nodeChecks)),
  controllerCount: isCount,
  replicationFactor: isCount,
  port: isCount,
  configDir: isText,
  logDirs: isText,
  overrides: (overrides) => isObject(overrides) && Object.values(overrides).every((each) => typeof each === 'string'),
  nodePassword: isText,
  authority: (files) => files === null || !invalidField(files, { certificate: isText, key: isText }),
};

export function planPath(directory: string): string {
  return join(directory, adminFolder, adminFiles.plan);
}

export function planText(plan: ClusterPlan): string {
  return `${JSON.stringify(plan, null, 2)}\n`;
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

/** Keeps two commands from giving out the same node ID, or from writing the same file. Throws CommandError. */
export function lockPlan(directory: string): Disposable {
  const lock = `${existingPlanPath(directory)}.lock`;
  withFileErrors(`Cannot write ${lock}`, () => {
    try {
      writeFileSync(lock, '', { flag: 'wx' });
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
      throw new CommandError(
        `Another command is adding nodes or renewing certificates. If it was interrupted, remove ${lock}.`,
      );
    }
  });
  return { [Symbol.dispose]: () => rmSync(lock, { force: true }) };
}

/** Throws CommandError. */
export function readPlan(directory: string): ClusterPlan {
  const path = existingPlanPath(directory);
  const plan = parseJson(path);
  const invalid = invalidField(plan, planChecks);
  if (invalid !== undefined) throw new CommandError(`${path} has no valid "${invalid}".`);
  // Hosts become paths and certificate names.
  parseHosts((plan as ClusterPlan).nodes.map(({ host }) => host));
  return plan as ClusterPlan;
}

function parseJson(path: string): unknown {
  try {
    return JSON.parse(readTextFile(path));
  } catch (error) {
    // The parser's message quotes the file, which holds a password.
    throw error instanceof SyntaxError ? new CommandError(`${path} is not valid JSON.`) : error;
  }
}
