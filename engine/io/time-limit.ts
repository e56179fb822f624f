import { createContext, Script } from 'node:vm';

/** Node can interrupt only what such a script calls. */
const script = new Script('work()');
const context = createContext({ work: undefined });

/**
 * Does some work on this thread, and interrupts it after `maxMs`, wherever it is, also within a regular expression.
 * Returns whether it came to its end. What it changed may be incomplete otherwise.
 */
export function doWithin(maxMs: number, work: () => void): boolean {
  context.work = work;
  try {
    script.runInContext(context, { timeout: maxMs });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    return false;
  } finally {
    context.work = undefined;
  }
}
