/** Lists the MBean names of an Apache Kafka node. Run this file to regenerate the golden file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { runTool } from '../../support/apache/apache-kafka.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { freePorts } from '../../support/nodes/free-port.ts';

const here = import.meta.dirname;
export const mbeansFile = join(here, 'apache-mbeans.txt');

/** Returns one `domain type name keys attribute` line per MBean, with `-` for missing parts. */
export async function askForMBeans(): Promise<string> {
  const [jmxPort] = await freePorts(1);
  const jmx = '-Dcom.sun.management.jmxremote';
  const jvmFlags = [
    jmx,
    `${jmx}.port=${jmxPort}`,
    `${jmx}.rmi.port=${jmxPort}`,
    `${jmx}.host=127.0.0.1`,
    `${jmx}.authenticate=false`,
    `${jmx}.ssl=false`,
    '-Djava.rmi.server.hostname=127.0.0.1',
  ];
  const node = await startApacheKafka({ jvmFlags });
  const cleanUps: (() => void)[] = [];
  try {
    // Some MBeans are only registered once there is traffic.
    const client = await NodeClient.connect(node.port, { after: (run) => void cleanUps.push(run) });
    await client.createTopic('t', 1);
    // The topic takes a moment to become available.
    while ((await client.produce('t', 0)).errorCode !== 0) await sleep(20);
    await client.fetchError('t', 0, 0);
    const { code, stdout, stderr } = await runTool(join(here, 'MBeanOracle.java'), [String(jmxPort)]);
    if (code !== 0) throw new Error(`the oracle failed: ${stderr.slice(-4000)}`);
    return stdout
      .split('\n')
      .filter((line) => line.startsWith('kafka.'))
      .map((line) => `${line}\n`)
      .join('');
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
    await node.stop();
  }
}

/** Applies the JMX exporter's example KRaft rules to the golden file, and returns the metrics with their labels. */
export function exportedMetrics(): Map<string, Set<string>> {
  const metrics = new Map<string, Set<string>>();
  for (const line of readFileSync(mbeansFile, 'utf8').trim().split('\n')) {
    const [domain, type, name, keys, attribute] = line.split(' ') as [string, string, string, string, string];
    const exported = exportedName(`${domain}_${type}`, name, attribute);
    if (exported === undefined) continue;
    const plain = exported.toLowerCase().replace(/[^a-z0-9_]/g, '_');
    const labels = metrics.get(plain) ?? new Set();
    if (keys !== '-') for (const key of keys.split(',')) labels.add(key);
    metrics.set(plain, labels);
  }
  return metrics;
}

function exportedName(start: string, name: string, attribute: string): string | undefined {
  // In Kafka's newer MBeans, each attribute is a metric.
  if (name === '-') return attribute === 'current-state' ? `${start}_current_state_info` : `${start}_${attribute}`;
  if (name.endsWith('PerSec')) return attribute === 'Count' ? `${start}_${name.slice(0, -6)}_total` : undefined;
  if (name.endsWith('Percent')) return `${start}_${name.slice(0, -7)}_percent`;
  if (attribute === 'Value') return `${start}_${name}`;
  return attribute === '99thPercentile' ? `${start}_${name}` : undefined;
}

if (import.meta.main) writeFileSync(mbeansFile, await askForMBeans());
