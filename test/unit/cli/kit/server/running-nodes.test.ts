import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodesAmong, readSignal, selectNodes, signalNodes } from '#cli/kit/server/running-nodes.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

const launcher = '/opt/millrace/bin/millrace.js';
const files: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '/etc/one.properties': { 'node.id': '1', 'process.roles': 'broker,controller' },
  '/srv/two.properties': { 'broker.id': '2', 'process.roles': 'broker' },
  // A properties file keeps trailing whitespace, which must be trimmed before parsing.
  '/etc/four.properties': { 'node.id': '4 ', 'process.roles': 'controller ' },
  '/etc/three.properties': { 'node.id': '3', 'process.roles': 'controller' },
};
const read = (path: string) => new Map(Object.entries(files[path] ?? {}));
const line = (pid: number, text: string, directory?: string) => ({ pid, words: text.split(' '), directory });

const processes = [
  line(10, `/usr/bin/node ${launcher} /etc/one.properties`, '/'),
  line(11, 'node bin/../bin/millrace.js two.properties'.replace('bin/../', '/opt/millrace/'), '/srv'),
  line(12, '/x/node --max-old-space-size=100 bin/millrace.js /etc/three.properties', '/opt/millrace'),
  line(13, `node ${launcher} /etc/one.properties --override node.id=13 --override process.roles=broker`, '/'),
  line(14, `node ${launcher} /gone.properties`, '/'),
  line(15, `node ${launcher} --override node.id=15`),
  line(16, `node ${launcher}`),
  line(17, `node ${launcher} /etc/four.properties`),
  line(18, `node ${launcher} start --port 0 --json --override node.id=18 /etc/three.properties`, '/'),
  line(19, `node ${launcher} start --json`, '/'),
  line(20, 'node /other/bin/millrace.js /etc/one.properties', '/'),
  line(21, `vi ${launcher}`, '/'),
  line(22, 'node bench.js bin/millrace.jsx', '/opt/millrace'),
  line(23, '/bin/sh -c true', '/'),
  line(24, 'node /srv/node_modules/.bin/millrace start --override node.id=24', '/srv'),
  line(25, 'node /other/.bin/millrace start', '/srv'),
];
const links = new Map([['/srv/node_modules/.bin/millrace', launcher]]);
const nodes = nodesAmong(processes, launcher, read, (path) => links.get(path) ?? path);
const pids = (nodeId?: string, role?: string) => selectNodes(nodes, { nodeId, role }).map(({ pid }) => pid);

test('only the nodes of this installation are found in the process list', () => {
  assert.deepEqual(pids(), [10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 24]);
});

test('nodes are filtered by role or ID, and the command line overrides the file', () => {
  assert.deepEqual(pids('1'), [10, 16, 19], 'without a file it is node 1');
  assert.deepEqual(pids('2'), [11]);
  assert.deepEqual(pids('13', 'controller'), [13], 'the id alone decides');
  assert.deepEqual(pids('15'), [15]);
  assert.deepEqual(pids('18'), [18]);
  assert.deepEqual(pids('4'), [17]);
  assert.deepEqual(pids('99'), []);
  assert.deepEqual(pids(undefined, 'controller'), [10, 12, 15, 16, 17, 18, 19, 24]);
  assert.deepEqual(pids(undefined, 'broker'), [10, 11, 13, 15, 16, 19, 24]);
});

test('a signal is given by name or number', () => {
  assert.deepEqual(['TERM', 'SIGTERM', 'int', '9'].map(readSignal), [15, 15, 2, 9]);
  for (const text of ['', 'NONE', '99']) assert.throws(() => readSignal(text), /there is no signal/);
});

test('the remaining nodes are signalled if one belongs to another user and one has exited', () => {
  const reached: number[] = [];
  const failures = signalNodes(nodes, 15, (pid) => {
    const code = { 10: 'EPERM', 12: 'ESRCH' }[pid];
    if (code !== undefined) throw Object.assign(new Error(code), { code });
    reached.push(pid);
  });
  assert.deepEqual(reached, [11, 13, 14, 15, 16, 17, 18, 19, 24]);
  assert.deepEqual(failures, ['process 10 belongs to another user and was not signalled']);
});
