import { spawnSync } from 'node:child_process';
import { repositoryRoot } from './source-files.ts';

/** Runs all checks except tests: types (the whole tree, then the pure folders), lint, dead code and generated files. */
const steps: readonly (readonly [string, readonly string[]])[] = [
  // The codecs are not in git, so they are generated here rather than compared.
  ['node', ['tools/generate/main.ts']],
  ['tsc', ['-p', 'tsconfig.json']],
  ['tsc', ['-p', 'tsconfig.pure.json']],
  ['tsc', ['-p', 'features/gateway/console-ui']],
  ['biome', ['ci', '--error-on-warnings']],
  ['knip', ['--no-progress']],
  ['node', ['tools/generate/configuration.ts', '--check']],
  ['node', ['tools/generate/metrics.ts', '--check']],
  ['node', ['tools/generate/apis.ts', '--check']],
  ['node', ['tools/generate/chart.ts', '--check']],
  ['node', ['tools/surface/main.ts']],
  ['node', ['native-bindings/build.ts', '--check']],
  ['node', ['tools/licences.ts']],
  ['node', ['--test', 'test/unit/tools/*.test.ts']],
];

let failed = false;
for (const [command, parameters] of steps) {
  const started = performance.now();
  const { status } = spawnSync('npx', ['--no-install', command, ...parameters], {
    cwd: repositoryRoot,
    stdio: 'inherit',
  });
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  process.stdout.write(`${status === 0 ? 'ok    ' : 'FAILED'} ${command} ${parameters.join(' ')} (${seconds} s)\n`);
  if (status !== 0) failed = true;
}
process.exitCode = failed ? 1 : 0;
