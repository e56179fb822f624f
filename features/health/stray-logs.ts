import type { Client } from '#client/client.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { describeStrayLogs } from '#client/stray-logs.ts';
import type { StrayLogReport } from '#engine/protocol/stray-report.ts';
import { ageText } from '../common/text/age-text.ts';
import { countText } from '../common/text/count-text.ts';
import { sizeText } from '../common/text/size-text.ts';
import type { HealthFinding } from './finding.ts';
import { isUnknown, type Unknown } from './parts.ts';
import { notChecked } from './run-checks.ts';

export type BrokerStrayLogs = { readonly broker: number } & (StrayLogReport | Unknown);

export const brokerIsDown = 'The broker is down.';
export const strayLogsAreNotReported = 'The broker runs Apache Kafka, or Millrace 0.9.0 or earlier.';

/** Throws KafkaError and NoResponse if the brokers cannot be listed. `orUnknown` handles the failure of one. */
export async function readStrayLogs(
  client: Client,
  orUnknown: <Part>(part: Promise<Part>) => Promise<Part | Unknown>,
): Promise<BrokerStrayLogs[]> {
  const brokers = (await registeredBrokers(client)).brokers.toSorted((a, b) => a.brokerId - b.brokerId);
  return Promise.all(
    brokers.map(async ({ brokerId: broker, isFenced }) => {
      const report = isFenced ? { unknown: brokerIsDown } : await orUnknown(describeStrayLogs(client, broker));
      return { broker, ...(report ?? { unknown: strayLogsAreNotReported }) };
    }),
  );
}

export function removalCommand(broker: number): string {
  return `millrace scrub remove-strays --broker ${broker}`;
}

/** The findings name no topics. A broker that is down has a finding of its own in another check. */
export function strayLogFindings(brokers: readonly BrokerStrayLogs[]): HealthFinding[] {
  return brokers.flatMap((each) => {
    const subject = `broker ${each.broker} for stray logs`;
    if (isUnknown(each)) return each.unknown === brokerIsDown ? [] : [notChecked(subject, each.unknown)];
    const unread = each.unreadDirectories.map((path) => notChecked(subject, `${path} cannot be read.`));
    if (each.count === 0) return unread;
    const advice = `They may be the only copy of their records. Once nobody needs those, run \`${removalCommand(each.broker)}\`.`;
    return [{ what: summaryOf(each.broker, each), advice, isAdvanceNotice: true }, ...unread];
  });
}

function summaryOf(broker: number, { count, logs }: StrayLogReport): string {
  const atLeast = logs.length < count ? 'at least ' : '';
  const size = sizeText(logs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
  const ages = logs.flatMap(({ ageMs }) => ageMs ?? []);
  const age = ages.length === 0 ? '' : `, for ${atLeast || 'up to '}${ageText(Math.max(...ages) / 1000)}`;
  return `Broker ${broker} has kept ${countText(count, 'stray log')} with ${atLeast}${size}${age}.`;
}
