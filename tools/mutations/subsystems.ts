/** The sources that are mutated, and the unit tests that may catch a mutation. */
import { globSync } from 'node:fs';
import { UsageError } from '../test/usage-error.ts';

/** The sources of each subsystem. The rest of the engine is one more. */
const patterns: Readonly<Record<string, string>> = {
  raft: 'engine/{raft,quorum}/**/*.ts',
  controller: 'engine/controller/**/*.ts',
  replication: 'engine/replica/**/*.ts',
  log: 'engine/log/**/*.ts',
  transactions: 'engine/{transactions,shard/transactions}/**/*.ts',
  groups: 'engine/groups/**/*.ts',
  authorization: 'engine/security/{checks/*,acl-*,access,authorizer*,network,principal*}.ts',
};

export interface Project {
  readonly root: string;
  /** The source files of each subsystem. Like all paths here, they are relative to the root. */
  readonly subsystems: ReadonlyMap<string, readonly string[]>;
  readonly testFiles: readonly string[];
}

/** With `filters`, only the test files whose paths contain one of them take part. */
export function readProject(root: string, filters: readonly string[] = ['']): Project {
  const find = (pattern: string): string[] => {
    const paths = globSync(pattern, { cwd: root }).sort();
    if (paths.length === 0) throw new Error(`no file matches ${pattern}`);
    return paths;
  };
  const subsystems = new Map(Object.entries(patterns).map(([name, pattern]) => [name, find(pattern)]));
  const named = new Set([...subsystems.values()].flat());
  subsystems.set(
    'other',
    find('engine/**/*.ts').filter((path) => !named.has(path) && !path.includes('/generated/')),
  );
  const all = find('test/unit/engine/**/*.test.ts');
  const idle = filters.find((filter) => !all.some((file) => file.includes(filter)));
  if (idle !== undefined) throw new UsageError(`No unit test of the engine has ${idle} in its path.`);
  return { root, subsystems, testFiles: all.filter((file) => filters.some((filter) => file.includes(filter))) };
}
