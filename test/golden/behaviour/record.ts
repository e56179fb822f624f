/**
 * Records the last release: `node test/golden/behaviour/record.ts CHECKOUT`, where CHECKOUT is a work tree of that
 * release after `npm ci`. Run it again after a change to script.txt, and check the printed results.
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readScript, recordingPath } from './script.ts';
import { Session } from './session.ts';

/** A recording has no expected outcome to wait for, so it gives the effects of each change time to appear. */
const settleMs = 2000;

await using session = new Session(resolve(process.argv[2]));
await session.start();
const steps = readScript();
const lines: string[] = [];
for (const [at, step] of steps.entries()) {
  if (step.isRepeatable && !steps[at - 1]?.isRepeatable) await sleep(settleMs);
  const { status, output, stderr = '', outcome } = await session.run(step);
  process.stdout.write(`${status}\t${step.name}\t${(output + stderr).replace(/\s+/g, ' ').slice(0, 200)}\n`);
  lines.push(`${JSON.stringify([step.name, outcome])}\n`);
}
writeFileSync(recordingPath, lines.join(''));
