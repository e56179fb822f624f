import { statfs } from 'node:fs/promises';

/** The magic numbers of ext4, Btrfs and tmpfs. On XFS, a read waits for a write to the same file, and others may too. */
const fileSystems = [0xef53, 0x9123683e, 0x01021994];

/** Whether the cached bytes of a file can be read without waiting while another thread appends to it. */
export async function allowsReadsDuringWrites(root: string): Promise<boolean> {
  return process.platform === 'linux' && fileSystems.includes((await statfs(root)).type);
}
