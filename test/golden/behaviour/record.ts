/**
 * Records a release: `node test/golden/behaviour/record.ts COMMIT CHECKOUT`, where CHECKOUT is a work tree of that commit
 * after `npm ci`. After a change to script.txt, record all releases, oldest first, and check the printed results.
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { readRecording, readScript, recordingPath, releases } from './script.ts';
import { Session } from './session.ts';

/** A recording has no expected outcome to wait for, so it gives the effects of each change time to appear. */
const settleMs = 400;

const [release, checkout] = process.argv.slice(2);
const index = releases.indexOf(release);
if (index < 0) throw new Error(`add ${release} to the releases in script.ts first`);
const previous = index === 0 ? null : readRecording(releases[index - 1]);
await using session = new Session(resolve(checkout));
await session.start();
const steps = readScript().filter(({ since }) => since <= index);
const lines: string[] = [];
for (const [at, step] of steps.entries()) {
  if (step.isRepeatable && !steps[at - 1]?.isRepeatable) await sleep(settleMs);
  const { status, output, stderr = '', outcome } = await session.run(step);
  process.stdout.write(`${status}\t${step.name}\t${(output + stderr).replace(/\s+/g, ' ').slice(0, 200)}\n`);
  if (!isDeepStrictEqual(outcome, previous?.get(step.name))) lines.push(`${JSON.stringify([step.name, outcome])}\n`);
}
writeFileSync(recordingPath(release), lines.join(''));
