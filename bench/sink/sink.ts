/** The sink is a stub broker in C that stores nothing. See sink.c. */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '#test/support/nodes/free-port.ts';
import { endWithUs } from '../children.ts';
import { compile } from '../compile.ts';
import { type FrameSet, writeNumbered } from '../load/frames.ts';
import { collect, type Target, target } from '../target.ts';

/**
 * With `storedIn`, the sink writes all input to files there. They keep growing if `isEndless`, and are reused if not.
 */
export async function startSink(frames: FrameSet, storedIn: string | null = null, isEndless = true): Promise<Target> {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-sink-'));
  const responses = join(directory, 'responses');
  writeNumbered(
    responses,
    frames.responses.map((bytes, number) => ({ number, bytes })),
  );
  const port = await freePort();
  const command = compile('sink/sink.c');
  const args = [
    responses,
    String(port),
    String(availableParallelism()),
    ...(storedIn === null ? [] : [storedIn, isEndless ? 'keep' : 'reuse']),
  ];
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  endWithUs(child, directory);
  const output = collect(child);
  await new Promise<void>((resolve, reject) => {
    child.stdout.once('data', () => resolve());
    child.once('exit', () => reject(new Error(`the sink did not start: ${output()}`)));
  });
  return target({ name: 'sink', command, args, port, directory }, child, output, null);
}
