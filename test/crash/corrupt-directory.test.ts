/** A stopped node, which has no other replica to rely on, gets a flipped bit in each file outside its partitions. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeClient, readAll } from '../support/clients/calls.ts';
import { MillraceDidNotServe, startMillrace } from '../support/nodes/millrace.ts';
import { byLength } from '../support/nodes/run-length.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';

const flipped = byLength(/(meta\.properties|\.log|quorum-state|partition\.metadata)$/, /./);

test('the node serves all records, or names the corrupt file and leaves it as it is', async (t) => {
  const node = await startMillrace({ properties: { 'millrace.shards.min': '1', 'num.io.threads': '1' } }, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('orders');
  assert.equal((await client.produce('orders', 0, { count: 20 })).errorCode, 0);
  const records = await readAll(node.port, 'orders', 0);
  await node.stop();
  const intact = `${node.directory}-intact`;
  cpSync(node.directory, intact, { recursive: true });
  const names = readdirSync(intact, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const stats = statSync(join(intact, name));
    return stats.isFile() && stats.size > 0 && !name.startsWith('orders-0') && flipped.test(name);
  });
  for (let seed = 1; seed <= byLength(1, 6); seed++) {
    for (const name of names) {
      const random = new SeededRandom(seed * 1000 + name.length);
      const bytes = readFileSync(join(intact, name));
      // The length of the metadata log depends on timing, so the short form stays within its first batches.
      const [at, bit] = [random.below(byLength(Math.min(bytes.length, 900), bytes.length)), random.below(8)];
      await t.test(`bit ${bit} at ${at} of ${name}`, async () => {
        rmSync(node.directory, { recursive: true });
        cpSync(intact, node.directory, { recursive: true });
        bytes[at]! ^= 1 << bit;
        writeFileSync(join(node.directory, name), bytes);
        try {
          await node.restart();
          assert.deepEqual(await readAll(node.port, 'orders', 0), records);
        } catch (error) {
          if (!(error instanceof MillraceDidNotServe)) throw error;
          assert.ok(error.message.includes(name.split('/').at(-1)!), error.message);
          assert.deepEqual(readFileSync(join(node.directory, name)), bytes);
        } finally {
          await node.kill();
        }
      });
    }
  }
});
