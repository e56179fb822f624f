/**
 * `npm run test:next [-- COMMIT]` starts a submission on top of the latest commit that has landed, by default
 * origin/main. It counts from that commit, so repeating it after a failed run changes neither the slice nor the seeds.
 */
import { git } from '../source-files.ts';
import { costOf, readFileCosts } from './file-costs.ts';
import { type Rotation, readRotation, sliceCount, withAllFiles, writeRotation } from './rotation.ts';
import { allTestFiles } from './selection.ts';
import { reportUsageErrors, UsageError } from './usage-error.ts';

await reportUsageErrors(() => {
  const [landed = git('for-each-ref', '--format=%(refname)', 'refs/remotes/origin/main').trim()] =
    process.argv.slice(2);
  if (landed === '') throw new UsageError('There is no origin/main. Name the latest commit that has landed.');
  const base = git('merge-base', 'HEAD', landed).trim();
  const counter = (JSON.parse(git('show', `${base}:tools/test/rotation.json`)) as Rotation).counter + 1;
  const costs = readFileCosts();
  const placed = withAllFiles(readRotation({}), allTestFiles(), (file) => costOf(file, costs).cpuSeconds);
  writeRotation({ ...placed, counter, base });
  process.stdout.write(
    `The counter is now ${counter}, which selects slice ${counter % sliceCount} and the tests of what has changed ` +
      `since ${base.slice(0, 8)}. Commit tools/test/rotation.json.\n`,
  );
});
