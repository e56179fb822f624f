import type { Clock } from '#engine/base/clock.ts';
import type { Disk } from '#engine/base/disk.ts';
import type { Logger } from '#engine/base/logger.ts';
import type { ByteStream } from '#engine/base/object-store.ts';
import { promised } from '#engine/base/promised.ts';
import type { Random } from '#engine/base/random.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { Tier } from '#engine/remote/tier.ts';
import { ShardTier, type ShardTierParts } from '#engine/shard/remote/shard-tier.ts';
import { Link } from '#engine/threads/link.ts';
import { codecsOfShard } from '../../support/worlds/shard-surroundings.ts';
import type { TierWorld } from './tier-world.ts';

export interface TierPartEnvironment {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly disk: Disk;
}

/** Starts a node's remote thread, and returns a factory for each shard's side of it. */
export function startTier(
  world: TierWorld,
  { nodeId, clock, random, logger, disk }: TierPartEnvironment,
  properties: ReadonlyMap<string, string>,
  shards: number,
): (shard: number, shardsClock: Clock) => (parts: ShardTierParts) => ShardTier {
  const ofShards: { readonly link: Link; readonly clock: Clock }[] = [];
  const ofTier = Array.from(
    { length: shards },
    (_, shard) =>
      new Link({
        clock,
        send: (message) => {
          const copy = structuredClone(message);
          (ofShards[shard]?.clock ?? clock).schedule(0, () => ofShards[shard]?.link.receive(copy));
          return true;
        },
      }),
  );
  let lives = 0;
  async function* readSegment({ path, sizeBytes }: { path: string; sizeBytes: number }): ByteStream {
    yield (await promised<Uint8Array>((done) => disk.readFile(path, 1 << 24, done))).subarray(0, sizeBytes);
  }
  const { checksum, compression } = codecsOfShard();
  const store = world.storeOf(nodeId, clock);
  const topic = world.topicOf(nodeId, clock);
  const environment = { clock, random, logger, store, topic, readSegment, checksum, compression };
  new Tier(parseBrokerConfig(properties), ofTier, environment).start();
  return (shard, shardsClock) => {
    const link = new Link({
      clock: shardsClock,
      firstId: ++lives * 2 ** 32,
      send: (message) => {
        const copy = structuredClone(message);
        clock.schedule(0, () => ofTier[shard]!.receive(copy));
        return true;
      },
    });
    ofShards[shard] = { link, clock: shardsClock };
    return (parts) => new ShardTier(parts, link);
  };
}
