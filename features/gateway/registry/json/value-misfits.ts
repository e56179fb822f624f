import { createContext, Script } from 'node:vm';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { HttpError } from '../../../common/http-error.ts';
import { type Dependency, InvalidSchema } from '../schema-format.ts';
import { Validation } from './check-run.ts';
import { quickPattern } from './patterns.ts';
import { readJsonFile } from './read-file.ts';
import { JsonReferences } from './references.ts';
import { JsonChecks } from './value-checks.ts';

/** Returns the violation, or null if the value is valid. */
export type ValueCheck = (value: unknown) => string | null;

/** As in most clients, `format` is only an annotation. A check is not bounded in time. Throws InvalidSchema. */
export function valueCheck(schema: string, dependencies: readonly Dependency[]): ValueCheck {
  const root = readJsonFile(schema);
  const others = dependencies.map(({ name, schema: text }) => ({ name, schema: readJsonFile(text) }));
  const check = new JsonChecks(new JsonReferences(root, others), quickPattern).of(root);
  return (value) => {
    const run = new Validation();
    const misfit = check(value, run, null);
    if (misfit === null) return null;
    const path = run.path.toReversed().map((key) => `/${key}`);
    return `${path.join('') || 'it'} ${misfit}`;
  };
}

/** Patterns and nested alternatives can take exponential time, and the thread serves other requests too. */
const maxCheckMs = 2000;
let timed: { readonly script: Script; readonly context: { work?: (() => string | null) | undefined } } | undefined;

/**
 * Without patterns or references, the work is bounded by schema length times value length. Below this limit, no timer
 * is needed.
 */
const maxUntimedWork = 10_000_000;

/** Checks values against one schema within a time limit. */
export class TimedValueCheck {
  private readonly schema: string;
  private readonly dependencies: readonly Dependency[];
  private readonly isPlain: boolean;
  private check: ValueCheck | undefined;

  constructor(schema: string, dependencies: readonly Dependency[]) {
    this.schema = schema;
    this.dependencies = dependencies;
    // An escape could hide a keyword.
    this.isPlain = !/"pattern|"\$\w*ref"|\\u/i.test(schema);
  }

  /** Throws HttpError unless the value is valid. `length` is the length of its JSON text. */
  requireValid(value: unknown, length: number): void {
    const work = (): string | null => {
      this.check ??= valueCheck(this.schema, this.dependencies);
      return this.check(value);
    };
    const errorOf = (reason: string) => new HttpError(42203, `Validation against the JSON Schema failed: ${reason}`);
    try {
      const misfit = this.isPlain && this.schema.length * length <= maxUntimedWork ? work() : withTimeLimit(work);
      if (misfit !== null) throw errorOf(misfit);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT')
        throw errorOf(`it takes more than ${maxCheckMs} ms`);
      // An infinitely recursive schema overflows the stack.
      const isOfSchema = error instanceof InvalidSchema || error instanceof PatternError || error instanceof RangeError;
      throw isOfSchema ? errorOf(error.message) : error;
    }
  }
}

/** Each call starts a watchdog thread, which takes longer than most checks. */
function withTimeLimit(work: () => string | null): string | null {
  timed ??= { script: new Script('work()'), context: createContext({}) };
  timed.context.work = work;
  try {
    return timed.script.runInContext(timed.context, { timeout: maxCheckMs });
  } finally {
    timed.context.work = undefined;
  }
}
