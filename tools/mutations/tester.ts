/** Runs the tests that cover a mutation, nearest and cheapest first, until one fails. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Coverage, FileCoverage } from './coverage.ts';
import { type Limits, ReplacedProcess } from './replaced-process.ts';
import { type Mutation, mutatedSource } from './sites.ts';
import { Store } from './store.ts';

export interface Verdict {
  readonly kind: 'caught' | 'survived' | 'equivalent' | 'error';
  readonly detail: string;
}

export interface TesterOptions {
  readonly root: string;
  readonly directory: string;
  /** Whether a test file runs with a mutation even if that outcome is stored. */
  readonly repeats: boolean;
  readonly limitsOf?: (unmutated: FileCoverage) => Limits;
}

const loadedMark = "\n;globalThis[Symbol.for('millrace.loaded')]();\n";

function usualLimits({ cpuSeconds, wallSeconds }: FileCoverage): Limits {
  return { cpuSeconds: 4 + 3 * cpuSeconds, wallSeconds: 60 + 10 * wallSeconds };
}

/** Groups test files: those named after the source file, those of its folder, and all others. */
function byNearness(path: string, files: readonly string[]): string[][] {
  const folder = `test/unit/${path.split('/', 2).join('/')}/`;
  const distanceOf = (file: string): number => {
    if (!file.startsWith(folder)) return 2;
    return basename(file, '.test.ts') === basename(path, '.ts') ? 0 : 1;
  };
  return [0, 1, 2].map((distance) => files.filter((file) => distanceOf(file) === distance));
}

export class Tester {
  private readonly coverage: Coverage;
  private readonly options: TesterOptions;
  /** The failure of a test file with a mutation, or null if it passed. */
  private readonly outcomes: Store<string | null>;
  private host: ReplacedProcess | undefined;

  constructor(coverage: Coverage, options: TesterOptions) {
    this.coverage = coverage;
    this.options = options;
    mkdirSync(options.directory, { recursive: true });
    this.outcomes = new Store(join(options.directory, 'outcomes.jsonl'));
  }

  async test(mutation: Mutation): Promise<Verdict> {
    const importers = this.coverage.importersOf(mutation.path);
    const catcher = importers.find((file) => typeof this.stored(mutation, file) === 'string');
    if (catcher !== undefined) return { kind: 'caught', detail: `${catcher}: ${this.stored(mutation, catcher)}` };
    try {
      return await this.search(mutation, importers);
    } finally {
      await this.endProcess();
    }
  }

  private async search(mutation: Mutation, importers: readonly string[]): Promise<Verdict> {
    let error: string | undefined;
    let passedCount = 0;
    for (const files of byNearness(mutation.path, importers)) {
      const covering: [string, FileCoverage][] = [];
      for (const file of files) {
        const unmutated = await this.coverage.of(file);
        if (unmutated.failure !== null) error ??= `${file} fails without the mutation: ${unmutated.failure}`;
        else if (unmutated.reached[mutation.path]?.includes(mutation.index)) covering.push([file, unmutated]);
      }
      for (const [file, unmutated] of covering.sort(([, a], [, b]) => a.cpuSeconds - b.cpuSeconds)) {
        const verdict = this.stored(mutation, file) === null ? null : await this.run(mutation, file, unmutated);
        if (verdict !== null) return verdict;
        passedCount += 1;
      }
    }
    if (error !== undefined) return { kind: 'error', detail: error };
    return { kind: 'survived', detail: passedCount === 0 ? 'not covered' : `covering files: ${passedCount}` };
  }

  /** Returns null if the file passes with the mutation. */
  private async run(mutation: Mutation, file: string, unmutated: FileCoverage): Promise<Verdict | null> {
    const { root, directory, limitsOf = usualLimits } = this.options;
    const mayShare = !needsOwnProcess(this.coverage.sourceOf(file));
    if (!mayShare) await this.endProcess();
    if (this.host === undefined) {
      const mutated = join(directory, 'mutated');
      writeFileSync(mutated, mutatedSource(mutation, this.coverage.sourceOf(mutation.path)) + loadedMark);
      this.host = new ReplacedProcess(root, directory, new Map([[mutation.path, mutated]]), file);
    }
    const { failure } = await this.host.run(file, limitsOf(unmutated));
    const isLoaded = this.host.trace().includes('loaded');
    if (!mayShare || !this.host.isReusable) await this.endProcess();
    if (!isLoaded) return { kind: 'error', detail: `${file} did not load the mutation: ${failure ?? 'it passed'}` };
    this.outcomes.set(this.keyOf(mutation, file), failure);
    return failure === null ? null : { kind: 'caught', detail: `${file}: ${failure}` };
  }

  private stored(mutation: Mutation, file: string): string | null | undefined {
    return this.options.repeats ? undefined : this.outcomes.get(this.keyOf(mutation, file));
  }

  private keyOf({ id }: Mutation, file: string): string {
    return `${id} ${this.coverage.keyOf(file)}`;
  }

  private async endProcess(): Promise<void> {
    await this.host?.end();
    this.host = undefined;
  }
}

function needsOwnProcess(source: string): boolean {
  return /^\/\/ This file needs its own process, because /m.test(source);
}
