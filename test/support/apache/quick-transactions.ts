import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Client } from '#client/client.ts';
import { runTool } from './apache-kafka.ts';
import { committedValues } from './transactional-copier.ts';

const program = join(import.meta.dirname, 'java/QuickTransactions.java');

/**
 * Uses the Java producer to commit `count` transactions and abort as many in between, as fast as possible. None may
 * fail, and the new single-partition topic must contain the committed records in order.
 */
export async function runQuickTransactions(
  client: Client,
  bootstrap: string,
  transactionalId: string,
  count: number,
): Promise<void> {
  const name = `quick-${transactionalId}`;
  await client.admin.createTopic({ name, partitions: 1 });
  const { code, stderr } = await runTool(program, [bootstrap, name, transactionalId, String(count)]);
  assert.equal(code, 0, stderr.slice(-4000));
  const expected = Array.from({ length: count }, (_, index) => `committed ${index}`);
  assert.deepEqual(await committedValues(client, name), expected);
}
