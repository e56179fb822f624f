/** Tests our segment stores against a Java RemoteStorageManager: each reads and deletes what the other wrote. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { runCommand } from '../nodes/run-command.ts';
import { makeTempDir } from '../nodes/temp-dir.ts';
import { assertStored, idOf, type Sample } from '../samples/tiered-segments.ts';
import { keysIn } from '../worlds/store-contract.ts';
import { javaProgram } from './java-program.ts';

export type Keys = Readonly<Record<string, string>>;

const readIfExists = (path: string) => (existsSync(path) ? readFileSync(path) : null);

/** Queues calls, and runs them all in one JVM. */
export class JavaCalls {
  private readonly root = makeTempDir('millrace-rsm-');
  private readonly lines: string[] = [];

  /** Returns a function that reads the call's output files. */
  add(call: 'copy' | 'fetch' | 'delete', keys: Keys, { segment, content }: Sample): (name: string) => Buffer | null {
    const directory = mkdtempSync(join(this.root, call));
    const leaderEpochs = segment.leaderEpochs.map(({ epoch, startOffset }) => `${epoch}@${startOffset}`);
    const customMetadata = Buffer.from(segment.customMetadata ?? []).toString('hex');
    const entries = Object.entries({ ...keys, ...segment, leaderEpochs, customMetadata });
    writeFileSync(join(directory, 'call.properties'), entries.map(([key, value]) => `${key}=${value}\n`).join(''));
    for (const [name, bytes] of Object.entries(call === 'copy' ? content : {})) {
      if (bytes !== null) writeFileSync(join(directory, name), bytes);
    }
    this.lines.push(`${call} ${directory}\n`);
    return (name) => readIfExists(join(directory, name));
  }

  async run(classpath: string): Promise<void> {
    const program = javaProgram(join(import.meta.dirname, 'java/StorageManagerCalls.java'), classpath);
    const flags = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
    const { code, stderr } = await runCommand('java', [...flags, ...program], { input: this.lines.join('') });
    assert.equal(code, 0, stderr);
  }
}

/** Each case has an empty store of its own. */
export async function compareBothWays(classpath: string, cases: readonly [Keys, Sample][]): Promise<void> {
  const java = new JavaCalls();
  const checks: (() => Promise<void>)[] = [];
  for (const [keys, { segment, content }] of cases) {
    const store = await openSegmentStore(new Map(Object.entries(keys)), {});
    const ours = { content, segment: { ...segment, customMetadata: await store.copy(segment, content) } };
    const theirs = { content, segment: { ...segment, segmentId: idOf('theirs') } };
    const fetched = java.add('fetch', keys, ours);
    java.add('delete', keys, ours);
    const copied = java.add('copy', keys, theirs);
    checks.push(async () => {
      const expected = { ...content, secondHalf: content.log.subarray(content.log.length >> 1) };
      for (const [name, bytes] of Object.entries(expected)) {
        assert.ok(
          bytes === null ? fetched(name) === null : fetched(name)?.equals(bytes),
          `${name}, ${JSON.stringify(keys)}`,
        );
      }
      theirs.segment.customMetadata = copied('customMetadata');
      await assertStored(store, theirs);
      await store.delete(theirs.segment);
      assert.deepEqual(await keysIn(store.objects), []);
    });
  }
  await java.run(classpath);
  for (const check of checks) await check();
}
