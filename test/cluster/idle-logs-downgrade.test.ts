/** Release 0.8.0 changes logs without knowing their summaries, and leaves the file as it is. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { offsetFileName } from '#engine/log/files/file-names.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { earlierRelease } from '../features/mirror/apache/mixed.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { IdleTopic, idleProperties, untilAllClosed } from '../support/nodes/idle-topics.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const partitions = 12;

test('idle logs lose nothing on the way back to 0.8.0 and forward again, with writes and kills in between', async (t) => {
  const released = earlierRelease(t, 'bef9a4cc');
  if (released === null) return;
  // This generates the release's codecs, which several nodes must not do at once.
  execFileSync(process.execPath, [released, '--version']);
  const current = join(repositoryRoot, 'bin/millrace.js');
  const ports = await freePorts(3);
  const members = ports.map((port, at) => {
    return { id: at + 1, properties: idleProperties(port), program: join(tempDirFor(t), 'millrace.js') };
  });
  for (const { program } of members) symlinkSync(current, program);
  const cluster = await TestCluster.start(members, t);
  await using client = await connect({ bootstrap: members.map(({ id }) => cluster.bootstrap(id)).join() });
  const topic = await IdleTopic.create(client, 'idle', partitions);
  const steps = [
    // Node 2 sends its summaries to a leader that knows none.
    [1, 'stop', released],
    [2, 'kill', current],
    [2, 'kill', released],
    [1, 'kill', released],
    // Their files have summaries from before the writes above.
    [1, 'kill', current],
    [2, 'stop', current],
    [1, 'kill', current],
  ] as const;
  for (const [step, [id, ending, target]] of steps.entries()) {
    await Promise.all(ports.map(untilAllClosed));
    await cluster.node(id)[ending]();
    await topic.write(`while ${step}`, 4);
    const isForward: boolean = readlinkSync(members[id - 1].program) === released && target === current;
    rmSync(members[id - 1].program);
    symlinkSync(target, members[id - 1].program);
    await cluster.node(id).start();
    await topic.untilInSync();
    await topic.write(`after ${step}`, 3);
    const output = cluster.node(id).output();
    assert.equal(output.includes('has no valid summaries'), isForward, `step ${step}`);
    assert.doesNotMatch(output, /lost records|damaged/);
  }
  await topic.assertReadable(cluster);
  await Promise.all(ports.map(untilAllClosed));
  for (let partition = 0; partition < partitions; partition++) {
    const path = join(`idle-${partition}`, offsetFileName(0, '.log'));
    const copies = cluster.nodes.map(({ directory }) => readFileSync(join(directory, path), 'hex'));
    assert.equal(new Set(copies).size, 1, path);
  }
  for (const node of cluster.nodes) {
    assert.deepEqual(
      readdirSync(node.directory).filter((name) => name.endsWith('-stray')),
      [],
    );
    assert.doesNotMatch(node.output(), /lost records|damaged/);
  }
});
