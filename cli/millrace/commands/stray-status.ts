/** The part of `millrace status` about stray logs. */
import { ageText } from '#features/common/text/age-text.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { isUnknown, type Unknown } from '#features/health/parts.ts';
import { type BrokerStrayLogs, removalCommand } from '#features/health/stray-logs.ts';
import type { Context } from '../context.ts';

/** The stray logs of each broker that the text lists. */
const maxListed = 10;

export function strayLogsJson(brokers: readonly BrokerStrayLogs[] | Unknown) {
  if (isUnknown(brokers)) return brokers;
  return brokers.map((each) =>
    isUnknown(each) || each.count === 0 ? each : { ...each, command: removalCommand(each.broker) },
  );
}

export function printStrayLogs(brokers: readonly BrokerStrayLogs[] | Unknown, context: Context): void {
  const known = isUnknown(brokers) ? [] : brokers.flatMap((each) => (isUnknown(each) ? [] : each));
  const rows = known.flatMap(({ broker, logs }) =>
    logs.slice(0, maxListed).map(({ name, sizeBytes, ageMs, keptBecause }) => ({
      broker,
      strayLog: name,
      size: sizeText(sizeBytes),
      age: ageText(ageMs === null ? null : ageMs / 1000),
      keptBecause,
    })),
  );
  if (rows.length === 0) return;
  context.say('');
  context.print(rows, 'table');
  for (const { broker, count } of known.filter((each) => each.count > maxListed)) {
    const more = (count - maxListed).toLocaleString('en');
    context.say(`Broker ${broker} has ${more} more, which \`${removalCommand(broker)} --dry-run\` lists.`);
  }
}
