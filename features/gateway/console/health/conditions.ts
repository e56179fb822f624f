/** The certificates that brokers report. */
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { expiryWarnings, revocationStore } from '#engine/base/certificate-expiry.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import { timeoutMs } from '../../../health/disks.ts';
import type { CertificateHealth } from './report.ts';

export interface BrokerCondition {
  readonly node: number;
  readonly condition: DescribeLogDirsResponse['condition'];
}

const maxCertificates = 4;

/** Throws KafkaError and NoResponse. */
export async function readConditions(client: Client): Promise<BrokerCondition[]> {
  const nodes = (await client.admin.nodes()).sort((a, b) => a - b);
  const conditions = nodes.map(async (node) => {
    const response = await client.call(
      apiKey.DescribeLogDirs,
      { topics: [], includeCondition: true },
      { node, timeoutMs },
    );
    throwIfError(response.errorCode, `the condition of broker ${node}`);
    return { node, condition: response.condition };
  });
  return Promise.all(conditions);
}

export function certificateHealth(conditions: readonly BrokerCondition[], wallMs: number): CertificateHealth {
  const uses = conditions.flatMap(({ node, condition }) =>
    (condition?.certificates ?? []).map((each) => ({ ...each, node })),
  );
  const all = [
    ...Map.groupBy(uses, ({ serial, subject, notAfterMs }) => `${serial} ${subject} ${notAfterMs}`).values(),
  ].map((own) => {
    const [{ store, notAfterMs }] = own;
    const subject = `${store === revocationStore ? 'Revocation list of ' : ''}${own[0].subject}`;
    const isDue = expiryWarnings(own, wallMs).length > 0;
    return { subject, notAfterMs, isDue, brokers: [...new Set(own.map(({ node }) => node))] };
  });
  return {
    earliest: all.sort((a, b) => a.notAfterMs - b.notAfterMs).slice(0, maxCertificates),
    count: all.length,
    unsupportedBrokers: conditions.filter(({ condition }) => condition == null).map(({ node }) => node),
  };
}
