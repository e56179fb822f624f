/** Offsets as `--export` prints and `--from-file` reads them: `topic,partition,offset`, with the group in front if there are several. */
import { readFileSync } from 'node:fs';
import type { CommittedOffset } from '#client/group-member.ts';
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
    text = readFileSync(path, 'utf8');
  } catch {
    throw new GroupCommandFailure(`java.io.IOException: Unable to read file ${path}`);
  }
  const plans = new Map<string, CommittedOffset[]>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue;
    const fields = fieldsOf(line);
    const group = fields.length === 4 ? fields.shift()! : groups.length === 1 ? groups[0]! : '';
    const [topic, partition, offset] = fields;
    const isComplete =
      fields.length === 3 && topic !== '' && [partition, offset].every((each) => /^\d{1,15}$/.test(each!));
    if (!isComplete) {
      throw new GroupCommandFailure(
        `${path}, line ${index + 1}: [group,]topic,partition,offset is expected, not ${line}`,
      );
    }
    const plan = plans.get(group) ?? [];
    plans.set(group, plan);
    plan.push({ topic: topic!, partition: Number(partition), offset: Number(offset) });
  }
  return plans;
}

function fieldsOf(line: string): string[] {
  const fields = line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g);
  return Array.from(fields, ([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain.trim());
}
