/** The arguments of the test runner. docs/internals/testing.md describes them. */
import { parseArgs } from 'node:util';
import { type NodeMajor, nodeReleases } from './node-release.ts';
import { wholeNumberOf } from './rotation.ts';
import { UsageError } from './usage-error.ts';

export interface Options {
  /** The files to run. */
  readonly choice: 'default' | 'quick' | 'filters' | 'changed' | 'affected' | 'rotation' | 'all';
  readonly filters: readonly string[];
  /** The factor for the numbers of seeds and rounds. */
  readonly scale: number;
  /** The release of Node that runs the files, if it is not that of the runner. */
  readonly node: NodeMajor | undefined;
  readonly flags: Readonly<Record<'rest' | 'resume' | 'keep-going' | 'list' | 'isolate' | 'record', boolean>>;
}

/** `--long` multiplies the numbers of seeds and rounds by this. */
const longScale = 10;

export function readOptions(): Options {
  const flag = { type: 'boolean', default: false } as const;
  const selectors = { rotation: flag, changed: flag, affected: flag, all: flag, long: flag };
  const modifiers = { rest: flag, resume: flag, 'keep-going': flag, list: flag, isolate: flag, record: flag };
  const { positionals: filters, values } = parseArgs({
    allowPositionals: true,
    options: { ...selectors, ...modifiers, node: { type: 'string' } },
  });
  const { rotation, changed, affected, all, long, node, ...flags } = values;
  const choices: Options['choice'][] = [];
  if (filters.includes('quick')) choices.push('quick');
  if (filters.some((filter) => filter !== 'quick')) choices.push('filters');
  // Filters narrow the whole suite, but any other pair of choices is a mistake.
  if ((all || long) && filters.length === 0) choices.push('all');
  if (changed) choices.push('changed');
  if (affected) choices.push('affected');
  if (rotation) choices.push('rotation');
  if (choices.length > 1) throw new UsageError(`These choices of files exclude each other: ${choices.join(', ')}`);
  const [choice = flags.rest ? 'all' : 'default'] = choices;
  const scale = wholeNumberOf(process.env, 'MILLRACE_SCALE', 1) ?? (long ? longScale : 1);
  if (flags.resume && choice !== 'all') throw new UsageError('--resume needs --all or --long, and no filter.');
  if (flags.record && scale !== 1) throw new UsageError('--record needs the usual numbers of seeds and rounds.');
  if (node !== undefined && !Object.hasOwn(nodeReleases, node)) {
    throw new UsageError(`--node takes ${Object.keys(nodeReleases).join(' or ')}, not "${node}".`);
  }
  return { choice, filters, scale, node: node === undefined ? node : (Number(node) as NodeMajor), flags };
}
