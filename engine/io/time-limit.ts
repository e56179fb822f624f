import { createContext, Script } from 'node:vm';

/** Node can interrupt only code that is called from a vm script. */
const script = new Script('work()');
const context = createContext({ work: undefined });

/**
 * Runs `work` on this thread, and interrupts it after `maxMs`, even inside a regular expression. Returns whether it
 * finished. If not, its changes may be incomplete.
 */
export function runWithTimeout(maxMs: number, work: () => void): boolean {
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
