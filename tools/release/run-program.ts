import { spawnSync } from 'node:child_process';
import { repositoryRoot } from '../source-files.ts';

/** Returns the program's standard output. If the program fails, throws an error with all its output. */
export function runProgram(program: string, parameters: readonly string[], cwd = repositoryRoot): string {
  const { status, stdout, stderr, error } = spawnSync(program, parameters, {
    cwd,
    encoding: 'utf8',
    maxBuffer: 64 << 20,
  });
  if (error !== undefined) throw new Error(`${program} cannot be run: ${error.message}`);
  if (status !== 0) throw new Error(`${program} ${parameters.join(' ')} failed:\n${stdout}${stderr}`);
  return stdout.trim();
}
