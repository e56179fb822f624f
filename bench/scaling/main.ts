/** `npm run bench -- scaling`: what each kind of request costs with one shard and with several, beside Apache Kafka. */
import { Deployments } from '../everyday/deployments.ts';
import { producing } from '../everyday/requests.ts';
import { type Measure, runParts } from '../steps.ts';
import { mixedCluster } from './mixed-cluster.ts';
import { committing, connectionCount, listingOffsets, transacting } from './requests.ts';

const loads = {
  'list-offsets': listingOffsets,
  'commit-offsets': committing,
  transaction: transacting,
  produce: producing('lz4', 16, 45, {}, connectionCount),
};
const defaultShards = 4;

await using deployments = new Deployments();
const parts: Record<string, Measure> = {};
for (const count of ['one', 'several']) {
  for (const [name, load] of Object.entries(loads)) {
    parts[`${name}-${count}`] = (options, progress) => {
      const shards = count === 'one' ? 1 : (options.shards ?? defaultShards);
      return deployments.measure('default node', load)({ ...options, shards }, progress);
    };
  }
}
const mixed = mixedCluster(defaultShards, () => deployments[Symbol.asyncDispose]());
await runParts({ ...parts, 'mixed-one': mixed.one, 'mixed-several': mixed.several }, [
  '--warm',
  '10',
  '--rounds',
  '6',
  '--seconds',
  '1',
]);
