/** `bin/kafka-dump-log.sh`: prints segments, indexes and snapshots in the format of Apache Kafka's tool. */
import { basename } from 'node:path';
import type { Command } from '../kit/command.ts';
import { FileWindow } from '../kit/file-window.ts';
import { parseOptionProgram } from '../kit/option-program.ts';
import { isIntact, loadBatch, storedBatches } from '../kit/stored-batches.ts';
import { TextOutput } from '../kit/text-output.ts';
import { type DumpPlan, planDump, program } from './dump-log/arguments.ts';
import { batchLine } from './dump-log/batch-line.ts';
import { dumpOffsetIndex } from './dump-log/dump-offset-index.ts';
import { dumpRecords, type RecordOptions } from './dump-log/dump-records.ts';
import { dumpProducerSnapshot, dumpTransactionIndex } from './dump-log/dump-state-files.ts';
import { dumpTimeIndex } from './dump-log/dump-time-index.ts';
import { snapshotLine, startOffset } from './dump-log/file-name.ts';
import { OffsetGaps } from './dump-log/offset-gaps.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const parsed = parseOptionProgram(program, parameters);
  const plan = await planDump(parsed);
  const output = new TextOutput(stdout);
  const problems: string[] = [];
  try {
    for (const file of plan.files) {
      output.text += `Dumping ${file}\n`;
      for (const line of await dump(file, plan, output)) problems.push(line);
    }
  } finally {
    // Flush the output so that it precedes any error.
    await output.flush();
  }
  const errors = new TextOutput(stderr);
  for (const line of problems) {
    errors.text += `${line}\n`;
    if (errors.isFull) await errors.flush();
  }
  await errors.flush();
  return 0;
};

/** Returns the problems found in the file. */
async function dump(path: string, plan: DumpPlan, output: TextOutput): Promise<Iterable<string>> {
  const name = basename(path);
  switch (name.slice(name.lastIndexOf('.'))) {
    case '.log':
    case '.checkpoint':
      return (await dumpLogFile(path, plan, output)).lines(path);
    case '.index':
      return dumpOffsetIndex(path, plan, output);
    case '.timeindex':
      return dumpTimeIndex(path, plan, output);
    case '.txnindex':
      return dumpTransactionIndex(path, output);
    case '.snapshot':
      return dumpProducerSnapshot(path, output);
    default:
      return [`Ignoring unknown file ${path}`];
  }
}

interface LogOptions extends RecordOptions {
  /** Whether records are shown, or batches only. */
  readonly isDeep: boolean;
  /** Null reads the whole file. */
  readonly maxBytes: number | null;
}

/** Dumps a segment or snapshot batch by batch, and returns its offset gaps. */
async function dumpLogFile(path: string, options: LogOptions, output: TextOutput): Promise<OffsetGaps> {
  output.text += `${path.endsWith('.log') ? `Log starting offset: ${startOffset(path)}` : snapshotLine(path)}\n`;
  using file = new FileWindow(path);
  const gaps = new OffsetGaps();
  const end = Math.min(file.sizeBytes, options.maxBytes ?? file.sizeBytes);
  let validBytes = 0;
  for (const batch of storedBatches(file, 0, end)) {
    output.text += `${batchLine(batch, isIntact(file, batch))}\n`;
    if (options.isDeep) await dumpRecords(batch, loadBatch(file, batch), options, gaps, output);
    validBytes += batch.sizeBytes;
    if (output.isFull) await output.flush();
  }
  if (end > validBytes && options.maxBytes === null) {
    output.text += `Found ${end - validBytes} invalid bytes at the end of ${basename(path)}\n`;
  }
  return gaps;
}
