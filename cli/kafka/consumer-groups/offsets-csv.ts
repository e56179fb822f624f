/** Offsets as `--export` prints and `--from-file` reads them: `topic,partition,offset`, with the group in front if there are several. */
import { readFileSync } from 'node:fs';
import { CsvError, type Info, parse } from 'csv-parse/sync';
import type { CommittedOffset } from '#client/group-member.ts';
import { isUndecodable, notUtf8 } from '#engine/base/undecodable.ts';
import { GroupCommandFailure } from './failure.ts';

export type GroupPlans = ReadonlyMap<string, readonly CommittedOffset[]>;

export function offsetsToCsv(plans: GroupPlans): string {
  const lines = [...plans].flatMap(([group, offsets]) =>
    offsets.map(({ topic, partition, offset }) =>
      [...(plans.size > 1 ? [field(group)] : []), field(topic), partition, offset].join(','),
    ),
  );
  return lines.map((line) => `${line}\n`).join('');
}

function field(text: string): string {
  return /^[^\s",]*$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
}

/**
 * `groups` come from the command line; lines without a group apply to the single group given. Throws
 * GroupCommandFailure.
 */
export function readOffsetsFile(path: string, groups: readonly string[]): GroupPlans {
  let text: string;
  try {
    text = new TextDecoder().decode(readFileSync(path));
  } catch {
    throw new GroupCommandFailure(`java.io.IOException: Unable to read file ${path}`);
  }
  if (isUndecodable(text)) throw new GroupCommandFailure(`${path} ${notUtf8}`);
  const plans = new Map<string, CommittedOffset[]>();
  for (const { record, raw, info } of rowsOf(path, text)) {
    // A spreadsheet saves its empty last columns too.
    const fields = record.slice(0, record.findLastIndex((each) => each !== '') + 1);
    const group = fields.length === 4 ? fields.shift()! : groups.length === 1 ? groups[0]! : '';
    const [topic, partition, offset] = fields;
    const isComplete =
      fields.length === 3 && topic !== '' && [partition, offset].every((each) => /^\d{1,15}$/.test(each!));
    if (!isComplete) {
      throw new GroupCommandFailure(
        `${path}, line ${info.lines}: [group,]topic,partition,offset is expected, not ${raw.trim()}`,
      );
    }
    const plan = plans.get(group) ?? [];
    plans.set(group, plan);
    plan.push({ topic: topic!, partition: Number(partition), offset: Number(offset) });
  }
  return plans;
}

function rowsOf(path: string, text: string): { record: string[]; raw: string; info: Info }[] {
  try {
    return parse(text, {
      info: true,
      raw: true,
      trim: true,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      relax_quotes: true,
      skip_records_with_empty_values: true,
    }) as unknown as ReturnType<typeof rowsOf>;
  } catch (error) {
    throw error instanceof CsvError ? new GroupCommandFailure(`${path}: ${error.message}`) : error;
  }
}
