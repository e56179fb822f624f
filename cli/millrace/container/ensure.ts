/** What scripts for cp-kafka's image expect between its steps `configure` and `launch`. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Container, imagePath } from './container.ts';

/** A volume on /etc/kafka hides the image's link to the properties. */
export function restorePropertiesLink({ environment, warn }: Container, file: string): void {
  const link = imagePath(environment, '/etc/kafka/kafka.properties');
  if (existsSync(link) || !existsSync(dirname(link))) return;
  try {
    symlinkSync(file, link);
  } catch (error) {
    warn(`the properties are only in ${file}: ${(error as Error).message}`);
  }
}

/** A failure only warns, because a format command with a random cluster ID fails at every restart. */
export function runEnsure({ environment, warn }: Container): void {
  const script = imagePath(environment, '/etc/confluent/docker/ensure');
  if (!existsSync(script) || !/^[ \t]*[^#\s]/m.test(readFileSync(script, 'utf8'))) return;
  const { status, signal, error } = spawnSync('bash', [script], { env: environment, stdio: 'inherit' });
  if (status !== 0) warn(`${script} has failed: ${error?.message ?? signal ?? `status ${status}`}`);
}
