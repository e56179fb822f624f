/** Finds out which test files can catch a mutation. A file is measured when it is first needed, and once only. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { importsOf } from '../source-files.ts';
import { instrument } from './instrument.ts';
import { type FileRun, type Limits, ReplacedProcess } from './replaced-process.ts';
import { findMutations, type Mutation } from './sites.ts';
import { Store } from './store.ts';
import type { Project } from './subsystems.ts';

export interface FileCoverage extends FileRun {
  /** By source file, the indexes of the mutations that would have changed the run. */
  readonly reached: Readonly<Record<string, readonly number[]>>;
}

interface Module {
  readonly source: string;
  readonly imports: readonly string[];
  /** Covers the probes too, so that a change of the mutations invalidates what is stored. */
  readonly hash: string;
}

const limits: Limits = { cpuSeconds: 600, wallSeconds: 1800 };

export class Coverage {
  /** By source file. */
  readonly mutations = new Map<string, readonly Mutation[]>();
  private readonly root: string;
  private readonly directory: string;
  private readonly store: Store<FileCoverage>;
  private readonly instrumented = new Map<string, string>();
  private readonly modules = new Map<string, Module>();
  private readonly tests = new Map<string, { readonly paths: ReadonlySet<string>; readonly key: string }>();
  /** Failures are not stored, so the next run tries these files again. */
  private readonly failed = new Map<string, FileCoverage>();

  constructor({ root, subsystems, testFiles }: Project, directory: string) {
    this.root = root;
    this.directory = directory;
    mkdirSync(directory, { recursive: true });
    this.store = new Store(join(directory, 'files.jsonl'));
    for (const path of [...subsystems.values()].flat()) {
      const module = this.moduleAt(path);
      const mutations = findMutations(path, module.source);
      const [source, file] = [instrument(path, module.source, mutations), join(directory, hash('sha256', path))];
      writeFileSync(file, source);
      this.mutations.set(path, mutations);
      this.instrumented.set(path, file);
      this.modules.set(path, { ...module, hash: hash('sha256', source) });
    }
    for (const file of testFiles) {
      const paths = new Set([file]);
      for (const path of paths) for (const imported of this.moduleAt(path).imports) paths.add(imported);
      const hashes = [...paths].map((path) => this.moduleAt(path).hash);
      this.tests.set(file, { paths, key: `${file} ${hash('sha256', hashes.join()).slice(0, 16)}` });
    }
  }

  sourceOf(path: string): string {
    return this.moduleAt(path).source;
  }

  /** The test files that import a source file, directly or not. */
  importersOf(path: string): string[] {
    return [...this.tests].filter(([, { paths }]) => paths.has(path)).map(([file]) => file);
  }

  /** Names a test file together with the present contents of all that it imports. */
  keyOf(file: string): string {
    return this.tests.get(file)!.key;
  }

  /** `failure` is set if the file fails without any mutation. */
  async of(file: string): Promise<FileCoverage> {
    const known = this.store.get(this.keyOf(file)) ?? this.failed.get(file);
    if (known !== undefined) return known;
    const coverage = await this.measure(file, this.instrumented);
    // Probes can fail a test that measures allocations. What it reached until then still counts.
    const failure = coverage.failure === null ? null : (await this.measure(file, new Map())).failure;
    const result = { ...coverage, failure };
    if (failure === null) this.store.set(this.keyOf(file), result);
    else this.failed.set(file, result);
    return result;
  }

  private async measure(file: string, sources: ReadonlyMap<string, string>): Promise<FileCoverage> {
    const host = new ReplacedProcess(this.root, this.directory, sources, file);
    const run = await host.run(file, limits);
    await host.end();
    const reached: Record<string, number[]> = {};
    for (const [kind, path, index] of Array.from(new Set(host.trace()), (line) => line.split(' '))) {
      if (kind === 'reached') (reached[path] ??= []).push(Number(index));
    }
    return { ...run, reached };
  }

  private moduleAt(path: string): Module {
    let module = this.modules.get(path);
    if (module === undefined) {
      const source = readFileSync(join(this.root, path), 'utf8');
      // An import inside a string may name a file that does not exist.
      const imports = importsOf(path, source).flatMap(({ target }) => {
        return target !== undefined && existsSync(join(this.root, target)) ? target : [];
      });
      module = { source, imports, hash: hash('sha256', source) };
      this.modules.set(path, module);
    }
    return module;
  }
}
