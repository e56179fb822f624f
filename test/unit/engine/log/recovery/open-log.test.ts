import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskFile, Done } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import { ForwardingDisk } from '../../../../support/worlds/forwarding-disk.ts';
import { appendTo, logFixture, openTestLog, type TestLogOptions } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** Tracks open file handles. */
class CountingDisk extends ForwardingDisk {
  readonly files = new Set<DiskFile>();

  protected override forward(_operation: unknown, run: () => void): void {
    run();
  }

  override file(path: string): DiskFile {
    const file = super.file(path);
    this.files.add(file);
    return file;
  }

  override close(file: DiskFile, done: Done<void>): void {
    this.files.delete(file);
    super.close(file, done);
  }
}

const config = { segmentBytes: 600, indexIntervalBytes: 100 };

async function filledFiles(): Promise<Readonly<Record<string, Uint8Array>>> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  while (log.segmentCount < 4) await appendTo(log, { producerId: 1n, producerEpoch: 0, baseSequence: log.nextOffset });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  return disk.contents();
}

const second = (files: Readonly<Record<string, Uint8Array>>): string =>
  Object.keys(files).filter((name) => name.endsWith('.log'))[1]!;

for (const [what, choices] of [
  ['closed cleanly', {}],
  ['broken in the middle', { cleanShutdown: false }],
  ['left with a log start offset beyond its end', { cleanShutdown: false, logStartOffset: 1000 }],
] as const satisfies readonly (readonly [string, TestLogOptions])[]) {
  test(`opening a log that was ${what} leaks no file handles, whichever step fails`, async () => {
    const whole = await filledFiles();
    const name = second(whole);
    const files = what === 'broken in the middle' ? { ...whole, [name]: whole[name]!.slice(0, -1) } : whole;
    let failures = 0;
    for (let isOpen = false; !isOpen; ) {
      let left = failures;
      const fault = () => (left-- === 0 ? ({ code: 'EACCES' } as const) : null);
      const disk = new CountingDisk(new SimulatedDisk({ files, fault }));
      try {
        const log = await openTestLog(disk, logFixture(), { config, ...choices });
        isOpen = left >= 0;
        assert.equal(disk.files.size, log.segmentCount, `failure ${failures}`);
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'EACCES');
        assert.equal(disk.files.size, 0, `failure ${failures}`);
      }
      failures++;
    }
    assert.ok(failures > 10, `${failures} steps`);
  });
}
