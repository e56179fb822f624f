/** A process of the test runner in which some modules have other sources. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryRoot } from '../source-files.ts';
import { TestProcess } from '../test/test-process.ts';
import type { Replacements } from './register.ts';

export interface Limits {
  /** Ends a loop. Unlike a deadline, it does not depend on how busy the machine is. */
  readonly cpuSeconds: number;
  /** Ends a wait. It counts from the last second of CPU time, because a busy machine delays a test that is not waiting. */
  readonly wallSeconds: number;
}

export interface FileRun {
  /** The first test that failed, or what else went wrong. Null if the file passed. */
  readonly failure: string | null;
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
}

const pollMs = 1000;

export class ReplacedProcess {
  /** Whether another file may run in this process. */
  isReusable = true;
  private readonly root: string;
  private readonly tracePath: string;
  private readonly host: TestProcess;
  private usedCpuSeconds = 0;

  /**
   * @param directory holds the trace and the compile cache, for one process at a time.
   * @param sources the file with the other source of each module, by the module's path.
   */
  constructor(root: string, directory: string, sources: ReadonlyMap<string, string>, firstFile: string) {
    this.root = root;
    this.tracePath = join(directory, 'trace');
    const byUrl = [...sources].map(([path, file]) => [pathToFileURL(join(root, path)).href, file]);
    const replacements: Replacements = { sources: Object.fromEntries(byUrl), tracePath: this.tracePath };
    writeFileSync(join(directory, 'replacements.json'), JSON.stringify(replacements));
    writeFileSync(this.tracePath, '');
    const inherited = Object.keys(process.env).filter((name) => /^(?:AWS|MILLRACE|NODE_TEST)_/.test(name));
    const variables = {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      // No test may reach a cloud's metadata service.
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: devNull,
      // Stored outcomes hold only if random tests keep their seeds.
      MILLRACE_ROTATION: '0',
      MILLRACE_REPLACEMENTS: join(directory, 'replacements.json'),
      NODE_COMPILE_CACHE: join(directory, 'compiled'),
      NODE_OPTIONS: `--import=${import.meta.resolve('./register.ts')}`,
    };
    this.host = new TestProcess(firstFile, variables, () => {
      this.host.kill(this.host.events.findLast(({ type }) => type === 'test:fail')?.data.name ?? 'a test failed');
    });
  }

  /** The lines that ./register.ts has written so far. */
  trace(): string[] {
    return readFileSync(this.tracePath, 'utf8').split('\n');
  }

  /** Runs a test file until it ends, a test fails or a limit is exceeded. */
  async run(file: string, limits: Limits): Promise<FileRun> {
    const startedAtMs = performance.now();
    const wallSeconds = (): number => (performance.now() - startedAtMs) / 1000;
    let progress = { cpuSeconds: 0, wallSeconds: 0 };
    const watchdog = setInterval(() => {
      if (wallSeconds() <= Math.min(limits.cpuSeconds, limits.wallSeconds)) return;
      const cpuSeconds = Math.floor(this.cpuSecondsSoFar() - this.usedCpuSeconds);
      if (cpuSeconds > progress.cpuSeconds) progress = { cpuSeconds, wallSeconds: wallSeconds() };
      if (cpuSeconds > limits.cpuSeconds) this.host.kill('timed out while running');
      else if (wallSeconds() - progress.wallSeconds > limits.wallSeconds) this.host.kill('timed out while waiting');
    }, pollMs);
    const { problem, isReusable, cpuSeconds } = await this.host.run(relative(repositoryRoot, join(this.root, file)));
    clearInterval(watchdog);
    const failure = this.host.killedBecause ?? problem?.split('\n')[0] ?? null;
    this.usedCpuSeconds += cpuSeconds;
    this.isReusable = isReusable && failure === null;
    return { failure, cpuSeconds, wallSeconds: wallSeconds() };
  }

  /** Resolves when the process has exited. */
  async end(): Promise<void> {
    if (!this.isReusable) this.host.kill(null);
    await this.host.end();
  }

  private cpuSecondsSoFar(): number {
    const pid = this.trace()[0].split(' ')[1];
    if (pid === undefined) return 0;
    const { stdout, error } = spawnSync('ps', ['-o', 'time=', '-p', pid], { encoding: 'utf8' });
    if (error !== undefined) throw error;
    return stdout.split(':').reduce((seconds, part) => 60 * seconds + Number(part), 0);
  }
}
