import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { exporterAddress } from '#engine/coordinator/jmx-exporter.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

test("the agent's address is opened only if the agent would have served everybody", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'jmx-exporter-'));
  const [file, logger] = [join(folder.path, 'kafka.yml'), new MemoryLogger()];
  const optionsFor = (address: string) =>
    `-Xmx1G -javaagent:/jmx_prometheus_javaagent-1.0.jar=${address}:${file} -Da=b`;
  const opened = (address = '7071') => exporterAddress(optionsFor(address), { host: '127.0.0.1', port: 9644 }, logger);
  assert.equal(opened(), null, 'the file is missing');
  for (const text of ['httpServer:\n  ssl:\n    keyStore: {}', '{"httpServer": {"authentication": {}}}']) {
    writeFileSync(file, text);
    assert.equal(opened(), null, text);
  }
  writeFileSync(file, 'ssl: false\nhttpServer:\n  threads: {}\n  # authentication:\n');
  assert.equal(exporterAddress(optionsFor('7071'), null, logger), null, 'metrics are turned off');
  assert.deepEqual(
    logger.lines.map(({ level }) => level),
    Array(4).fill('warn'),
  );
  assert.deepEqual(opened(), { host: '0.0.0.0', port: 7071 });
  assert.deepEqual(opened('[::1]:7071'), { host: '::1', port: 7071 });
  assert.equal(opened('127.0.0.1:9644'), null, 'it is open already');
});
