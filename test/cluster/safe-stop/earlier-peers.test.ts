/** The safe shutdown beside nodes of release 0.8.0, which neither ask nor decide. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { earlierRelease } from '../../features/mirror/apache/mixed.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { askToStop, assertStops, assertWaits, isSafe, startCluster, waitsForReplicas, waitsForVoter } from './steps.ts';

function releasedProgram(t: TestContext): string | null {
  const program = earlierRelease(t, 'bef9a4cc');
  // This generates the release's codecs, which several nodes must not do at once.
  if (program !== null) execFileSync(process.execPath, [program, '--version']);
  return program;
}

test('a node does not wait under a controller of 0.8.0, which `node restart` still works with', async (t) => {
  const program = releasedProgram(t);
  if (program === null) return;
  const brokers = [2, 3].map((id) => ({ id, roles: 'broker' as const }));
  const { cluster, createTopic } = await startCluster(t, [{ id: 1, program }, ...brokers]);
  await createTopic('orders', 3, 2);
  // The command gets as far as its stop command.
  const failed = await new InProcessCli(cluster.bootstrap()).run(
    'node restart 2 --stop-with false --start-with true',
    1,
  );
  assert.match(failed, /The command exited with status 1: false/);
  askToStop(cluster.node(2), cluster.node(3));
  for (const id of [2, 3]) await assertStops(cluster.node(id), /the active controller does not support that/);
  await createTopic('payments', 1, 1);
});

test('a node waits for voters and brokers of 0.8.0 that stop without asking, and they replay its permission', async (t) => {
  const program = releasedProgram(t);
  if (program === null) return;
  const { cluster, createTopic, inSync } = await startCluster(t, [{ id: 1, program }, { id: 2 }, { id: 3 }]);
  const [earlier, asked] = cluster.nodes;
  // Whichever node was the active controller, it is not that of 0.8.0 afterwards.
  await earlier.stop();
  askToStop(asked);
  await assertWaits(asked, waitsForVoter);
  await earlier.start();
  await assertStops(asked, isSafe);
  await asked.start();
  await createTopic('orders', 3, 2);
  await inSync('orders', 3);

  await earlier.stop();
  askToStop(asked);
  await assertWaits(asked, waitsForReplicas);
  await earlier.start();
  await assertStops(asked, isSafe);
  await inSync('orders', 2);
});
