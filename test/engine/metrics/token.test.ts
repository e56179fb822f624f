import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { repositoryRoot } from '#tools/source-files.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

test('metrics need the token that their file has now, and the health check needs none', async (t) => {
  const [file, out, rules] = ['token', 'bundle.tar.gz', 'rules.yaml'].map((name) => join(tempDirFor(t), name));
  const [port, exporterPort] = await freePorts(2);
  writeFileSync(file, 'first\n');
  writeFileSync(rules, '');
  const properties = { 'millrace.metrics.listener': `http://127.0.0.1:${port}`, 'millrace.metrics.token.file': file };
  const KAFKA_OPTS = `-javaagent:jmx_prometheus_javaagent.jar=127.0.0.1:${exporterPort}:${rules}`;
  const shards = { 'num.io.threads': '1', 'millrace.shards.min': '1' };
  const node = await startMillrace({ properties: { ...properties, ...shards }, env: { KAFKA_OPTS } }, t);
  await until(() => node.lines.some((line) => line.includes(`127.0.0.1:${port}`) && line.includes('metrics on')));
  const statusOf = async (url: string, token?: string): Promise<number> => {
    const response = await fetch(url, { headers: token === undefined ? {} : { authorization: `Bearer ${token}` } });
    assert.equal((await response.text()).includes('# TYPE'), response.ok && !url.endsWith('/healthz'));
    return response.status;
  };
  const metrics = `http://127.0.0.1:${port}/metrics`;
  const statuses = (url = metrics) =>
    Promise.all([undefined, '', 'first', 'second'].map((each) => statusOf(url, each)));
  assert.deepEqual(await statuses(), [401, 401, 200, 401]);
  assert.deepEqual(await statuses(`http://127.0.0.1:${exporterPort}/any`), [401, 401, 200, 401]);
  assert.notEqual(await statusOf(`http://127.0.0.1:${port}/healthz`), 401);

  const bundle = async (env: Record<string, string>): Promise<string> => {
    rmSync(out, { force: true });
    const words = ['debug', 'bundle', '--server', node.bootstrap, '--out', out];
    const { stderr, code } = await runCommand(join(repositoryRoot, 'bin/millrace'), words, { env });
    assert.equal(code, 0, stderr);
    return gunzipSync(readFileSync(out)).toString();
  };
  assert.match(await bundle({}), /status 401: name the file with its token/);
  assert.match(await bundle({ MILLRACE_METRICS_TOKEN_FILE: file }), /# TYPE/);

  writeFileSync(file, 'second');
  assert.deepEqual(await statuses(), [401, 401, 401, 200]);
  writeFileSync(file, '\n');
  assert.deepEqual(await statuses(), [401, 401, 500, 500]);
  rmSync(file);
  assert.deepEqual(await statuses(), [401, 401, 500, 500]);
});
