/**
 * Preloaded into a test process, its threads and its children. It loads other sources in place of some files, and
 * appends what happens to a trace. `MILLRACE_REPLACEMENTS` names the file with the `Replacements`.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { Probes } from './probes.ts';

export interface Replacements {
  /** By the URL of a module, the file that holds its other source. */
  readonly sources: Readonly<Record<string, string>>;
  /** Gets the lines `process PID`, `loaded` once a mutated module has been evaluated, and `reached PATH INDEX`. */
  readonly tracePath: string;
}

const { sources, tracePath } = JSON.parse(readFileSync(process.env.MILLRACE_REPLACEMENTS!, 'utf8')) as Replacements;
// A test may mock the exports of node:fs.
const [append, read] = [appendFileSync, readFileSync];
const trace = (line: string): void => append(tracePath, `${line}\n`);

trace(`process ${process.pid}`);
Object.assign(globalThis, {
  [Symbol.for('millrace.loaded')]: () => trace('loaded'),
  [Symbol.for('millrace.probes')]: (path: string, count: number) => {
    return new Probes(count, (index) => trace(`reached ${path} ${index}`));
  },
});

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    return url in sources ? { ...loaded, source: read(sources[url], 'utf8') } : loaded;
  },
});
