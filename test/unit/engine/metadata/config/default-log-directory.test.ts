import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { mayFormat } from '#engine/coordinator/first-start.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { unnamedDirectoryProblem } from '#engine/metadata/config/default-log-directory.ts';
import { format } from '#features/common/storage/format.ts';
import { formatDefaults } from '#features/common/storage/format-node.ts';
import { planFormat } from '#features/common/storage/format-plan.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

function configOf(properties: Readonly<Record<string, string>>) {
  const others = [...builtInProperties()].filter(([key]) => key !== 'log.dirs' && key !== 'advertised.listeners');
  return parseBrokerConfig(new Map([...others, ...Object.entries(properties)]));
}

test('the default log directory is formatted only if it is named, and serves a node that has its data there', async (t) => {
  const home = tempDirFor(t);
  // Another directory stands in for the default, which all programs on this machine share.
  const place = { logDirs: [join(home, 'logs')], metadataLogDir: join(home, 'logs') };
  const unnamed = { ...configOf({ 'millrace.format.new.directories': 'true' }), ...place };
  const plan = planFormat(unnamed, { ...formatDefaults, clusterId: 'q1Sh-9_ISia_zwGINzRvyQ', standalone: true });
  const formatFor = (config: typeof unnamed) => format(config, plan, true, () => {});
  assert.throws(() => mayFormat(unnamed, 'server.properties'), /log\.dirs is not set/);
  await assert.rejects(formatFor(unnamed), /log\.dirs is not set/);
  assert.deepEqual(readdirSync(home), []);
  await formatFor({ ...configOf({ 'log.dir': '/tmp/kafka-logs' }), ...place });
  await formatFor(unnamed);
  assert.equal(mayFormat(unnamed, 'server.properties'), false);
});

test('metadata.log.dir suffices only for a node that is no broker', () => {
  const metadata = { 'metadata.log.dir': '/metadata' };
  const controller = { 'process.roles': 'controller', listeners: 'CONTROLLER://127.0.0.1:9093' };
  assert.equal(unnamedDirectoryProblem(configOf({ ...metadata, ...controller })), null);
  assert.match(unnamedDirectoryProblem(configOf(metadata))!, /its default \/tmp\/kafka-logs /);
});
