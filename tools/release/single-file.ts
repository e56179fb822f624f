/** Builds Millrace as a single executable: an installation's Node binary with all the other files embedded. */
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { repositoryRoot } from '../source-files.ts';
import { filesIn, nodeInInstallation } from './installation.ts';
import { runProgram } from './run-program.ts';
import { manifest } from './target-packages.ts';

export function makeSingleFile(installation: string, output: string): void {
  // Omit the shell scripts, which need a separate Node. single-file-start.ts replaces them.
  const paths = filesIn(installation, ['**'], ['bin/*.sh', 'bin/millrace']);
  const digest = createHash('sha256');
  for (const path of paths) digest.update(`${path}\0`).update(readFileSync(join(installation, path)));
  const scratch = mkdtempSync(join(tmpdir(), 'millrace-single-'));
  try {
    const main = join(scratch, 'start.cjs');
    buildSync({
      entryPoints: [join(import.meta.dirname, 'single-file-start.ts')],
      outfile: main,
      absWorkingDir: repositoryRoot,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      define: {
        BUILD_NAME: JSON.stringify(`${manifest.version}-${digest.digest('hex').slice(0, 16)}`),
        KAFKA_COMMANDS: JSON.stringify(filesIn(join(installation, 'bin'), ['kafka-*.sh']).map((n) => n.slice(0, -3))),
      },
    });
    const settings = {
      main: 'start.cjs',
      output,
      executable: join(installation, nodeInInstallation),
      disableExperimentalSEAWarning: true,
      assets: Object.fromEntries(paths.map((path) => [path, join(installation, path)])),
    };
    writeFileSync(join(scratch, 'settings.json'), JSON.stringify(settings));
    // This Node must have the same version as the installation's, which may be for another architecture.
    runProgram(join(repositoryRoot, nodeInInstallation), ['--build-sea', 'settings.json'], scratch);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
