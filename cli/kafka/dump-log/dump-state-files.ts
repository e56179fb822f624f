import { existsSync } from 'node:fs';
import { readInt16, readInt32, readInt64, readUint32 } from '#engine/protocol/records/big-endian.ts';
import { CommandError } from '#features/common/command-error.ts';
import { checksum } from '#native/checksum.ts';
import { FileWindow } from '../../kit/file-window.ts';
import type { TextOutput } from '../../kit/text-output.ts';
import { startOffset } from './file-name.ts';
import { int64Text } from './numbers.ts';

const transactionBytes = 34;
const producersAt = 10;
const producerBytes = 46;

/**
 * Both dump functions return the problems that do not prevent dumping other files, and otherwise throw CommandError.
 */
export async function dumpTransactionIndex(path: string, output: TextOutput): Promise<string[]> {
  startOffset(path);
  // A segment without aborted transactions may have no such file.
  if (!existsSync(path)) return [`${path}: No such file or directory`];
  using file = new FileWindow(path);
  for (let at = 0; at + transactionBytes <= file.sizeBytes; at += transactionBytes) {
    const entry = file.view(at, transactionBytes);
    const version = readInt16(entry, 0);
    if (version > 0) throw new CommandError(`${path}: version ${version} of an aborted transaction is not known`);
    output.text +=
      `version: ${version} producerId: ${int64Text(entry, 2)} firstOffset: ${int64Text(entry, 10)}` +
      ` lastOffset: ${int64Text(entry, 18)} lastStableOffset: ${int64Text(entry, 26)}\n`;
    if (output.isFull) await output.flush();
  }
  return [];
}

/** Dumps a `.snapshot`, the producer state at an offset. */
export async function dumpProducerSnapshot(path: string, output: TextOutput): Promise<string[]> {
  using file = new FileWindow(path);
  const fault = validationError(file);
  if (fault !== null) return [fault];
  const count = readInt32(file.view(6, 4), 0);
  for (let i = 0; i < count; i++) {
    output.text += `${producerLine(file.view(producersAt + i * producerBytes, producerBytes))}\n`;
    if (output.isFull) await output.flush();
  }
  return [];
}

function validationError(file: FileWindow): string | null {
  const head = file.view(0, producersAt);
  if (head.length < 2) return 'Snapshot failed schema validation: it has no version';
  const version = readInt16(head, 0);
  if (version !== 1) return `Snapshot failed schema validation: Snapshot contained an unknown file version ${version}`;
  const count = head.length < producersAt ? -1 : readInt32(head, 6);
  if (count < 0 || producersAt + count * producerBytes > file.sizeBytes) {
    return `Snapshot failed schema validation: ${count} producers in ${file.sizeBytes} bytes`;
  }
  const stored = readUint32(head, 2);
  let computed = 0;
  for (let at = 6; at < file.sizeBytes; ) {
    const bytes = file.view(at, 1_048_576);
    if (bytes.length === 0) break;
    computed = checksum.crc32c(bytes, computed);
    at += bytes.length;
  }
  if (stored === computed) return null;
  return `Snapshot is corrupt (CRC is no longer valid). Stored crc: ${stored}. Computed crc: ${computed}`;
}

function producerLine(entry: Uint8Array): string {
  const timestamp = int64Text(entry, 26);
  const transaction = readInt64(entry, 38) < 0 ? 'OptionalLong.empty' : `OptionalLong[${int64Text(entry, 38)}]`;
  const line =
    `producerId: ${int64Text(entry, 0)} producerEpoch: ${readInt16(entry, 8)} coordinatorEpoch: ${readInt32(entry, 34)}` +
    ` currentTxnFirstOffset: ${transaction} lastTimestamp: ${timestamp}`;
  if (readInt64(entry, 14) < 0) return line;
  const lastSequence = readInt32(entry, 10);
  const delta = readInt32(entry, 22);
  // Sequence numbers wrap around to 0 after 2^31 - 1.
  const firstSequence = lastSequence < delta ? lastSequence - delta + 0x8000_0000 : lastSequence - delta;
  return (
    `${line} firstSequence: ${firstSequence} lastSequence: ${lastSequence} lastOffset: ${int64Text(entry, 14)}` +
    ` offsetDelta: ${delta} timestamp: ${timestamp}`
  );
}
