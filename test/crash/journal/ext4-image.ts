/** An ext4 file system in a file. The file has what the file system has sent to its disk, and nothing of its page cache. */
import assert from 'node:assert/strict';
import {
  closeSync,
  openSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { findProgram } from '../../support/nodes/find-program.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { skipForDevice, skipForWant } from '../../support/nodes/skip.ts';
import { unmount } from '../../support/nodes/small-file-system.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const sizeBytes = 256 << 20;

async function run(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await runCommand(program, args);
  assert.equal(code, 0, stderr);
}

export class Ext4Image {
  readonly mountPoint = makeTempDir('millrace-ext4-');
  private readonly file = join(makeTempDir('millrace-image-'), 'ext4');

  /** Returns null, and skips the test, if the machine does not allow it. */
  static async mount(t: TestContext): Promise<Ext4Image | null> {
    if (process.platform !== 'linux' || findProgram('mkfs.ext4') === null)
      return skipForWant(t, 'mkfs.ext4 on Linux') || null;
    const image = new Ext4Image();
    writeFileSync(image.file, '');
    truncateSync(image.file, sizeBytes);
    await run('mkfs.ext4', '-q', '-b', '4096', '-E', 'lazy_itable_init=0', image.file);
    const { code, stderr } = await runCommand('mount', ['-o', 'loop', image.file, image.mountPoint]);
    if (code !== 0) return skipForDevice(t, `a loop device (${stderr.trim()})`) || null;
    t.after(() => unmount(image.mountPoint));
    return image;
  }

  /** Copies the disk at one instant, without syncing or freezing its file system. Its users must have been paused. */
  async copy(): Promise<void> {
    await until(async () => {
      const before = this.writeCounters();
      await run('cp', '--sparse=always', this.file, `${this.file}.copy`);
      // A copy that overlaps with the kernel's writeback would be a state that the disk never had.
      return before !== null && before === this.writeCounters();
    }, 'the disk is idle during a copy');
  }

  /** Mounts the copy in place of the original, which must no longer be in use. ext4 then recovers as after a crash. */
  async switchToCopy(): Promise<void> {
    await run('umount', this.mountPoint);
    renameSync(`${this.file}.copy`, this.file);
    await run('mount', '-o', 'loop', this.file, this.mountPoint);
  }

  /** Unmounts the file system, which must no longer be in use, and mounts it from the same device. */
  async mountAgain(): Promise<void> {
    const device = (await runCommand('findmnt', ['-n', '-o', 'SOURCE', this.mountPoint])).stdout.trim();
    // An open descriptor keeps the loop device attached.
    const fd = openSync(device, 'r');
    try {
      await run('umount', this.mountPoint);
      await run('mount', device, this.mountPoint);
    } finally {
      closeSync(fd);
    }
  }

  /** Zeroes a text on the disk, but not in the page cache. A failed fsync leaves that state. */
  loseOnDisk(text: string): void {
    const bytes = readFileSync(this.file);
    assert.ok(bytes.includes(text), 'the text has reached the disk');
    const fd = openSync(this.file, 'r+');
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
      writeSync(fd, Buffer.alloc(text.length), 0, text.length, at);
    closeSync(fd);
  }

  /** The completed writes and discards of the loop device; null while a request is in flight. */
  private writeCounters(): string | null {
    const { dev } = statSync(this.mountPoint);
    const [major, minor] = [(dev >> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)];
    const fields = readFileSync(`/sys/dev/block/${major}:${minor}/stat`, 'latin1').trim().split(/\s+/);
    const [writes, inFlight, discards] = [fields[4], fields[8], fields[11]];
    return inFlight === '0' ? `${writes} ${discards}` : null;
  }
}
