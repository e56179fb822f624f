/** `npm run test:next` raises the rotation's counter, and gives each new test file a slice. */
import { git } from '../source-files.ts';
import { costOf, readFileCosts } from './file-costs.ts';
import { readRotation, rotationPath, sliceCount, withAllFiles, writeRotation } from './rotation.ts';
import { allTestFiles } from './selection.ts';

const [rotation, costs] = [readRotation({}), readFileCosts()];
const committed = JSON.parse(git('show', 'HEAD:tools/test/rotation.json')) as typeof rotation;
// Counting from the committed value makes a repeated command harmless, where it would otherwise skip a slice.
const counter = committed.counter + 1;
const base = git('log', '-1', '--format=%H', '-G"counter"', '--', rotationPath).trim();
const placed = withAllFiles(rotation, allTestFiles(), (file) => costOf(file, costs).cpuSeconds);
writeRotation({ ...placed, counter, base });
process.stdout.write(
  `The counter is now ${counter}, which selects slice ${counter % sliceCount} and the tests of what has changed since ` +
    `${base.slice(0, 8)}. Commit tools/test/rotation.json.\n`,
);
