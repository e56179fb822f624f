import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { SpaceMonitor } from '#engine/io/disk/space-monitor.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { until } from '../../../../support/nodes/until.ts';

test('the space of a volume is known after a refresh, and unknown once the path is gone', async (t) => {
  const directory = tempDirFor(t);
  const [here, nowhere] = [new SpaceMonitor(directory), new SpaceMonitor(join(directory, 'gone'))];
  await until(() => here.space !== undefined, 'the system responds');
  const { totalBytes, usableBytes } = here.space!;
  assert.ok(totalBytes >= usableBytes && usableBytes > 0);
  assert.equal(nowhere.space, undefined);
});
