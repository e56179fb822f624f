/** Certificates, tokens, sizes, quotas and addresses. The same tables are checked against Apache Kafka. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { addressCases } from './addresses.ts';
import { certificateCases } from './certificates.ts';
import { hugeSizeCases, quotaCases, sizeCases } from './limits.ts';
import { type DeploymentSite, deploymentSite } from './site.ts';
import { tokenCases } from './tokens.ts';

const cases = [...certificateCases, ...tokenCases, ...sizeCases, ...quotaCases, ...addressCases, ...hugeSizeCases];

async function check(site: DeploymentSite, column: 0 | 1): Promise<void> {
  const [seen, expected]: string[][] = [[], []];
  for (const { name, outcome, run } of cases) {
    seen.push(`${name}: ${await run(site)}`);
    expected.push(`${name}: ${typeof outcome === 'string' ? outcome : outcome[column]}`);
  }
  assert.deepEqual(seen, expected);
}

test('Millrace has the outcomes of Apache Kafka, apart from the documented differences', async (t) => {
  const site = await deploymentSite();
  const shards = { 'millrace.shards.min': '2', 'millrace.shards.max': '2' };
  await startMillrace({ properties: { ...site.properties, ...shards }, env: { KAFKA_OPTS: site.jvmFlag } }, t);
  await check(site, 0);
});

test('Apache Kafka has the outcomes that the tables attribute to it', async (t) => {
  if (!requireApacheKafka(t)) return;
  const site = await deploymentSite();
  const { properties, ports, jvmFlag } = site;
  const jvmFlags = [jvmFlag];
  const apache = await startApacheKafka({
    properties,
    ports: [ports.PLAINTEXT, ports.CONTROLLER],
    heapMb: 1500,
    jvmFlags,
  });
  t.after(() => apache.kill());
  await until(async () => (await tokenCases[0].run(site).catch(() => 'unreachable')) === 'accepted');
  await check(site, 1);
});
