/** One node that tiers into a MinIO server on the same machine. */
import type { ObjectStore } from '#engine/base/object-store.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import { eagerTier } from '#test/support/clients/tier-calls.ts';
import { startMillrace } from '#test/support/nodes/millrace.ts';
import { startS3Server } from '#test/support/nodes/s3-server.ts';
import type { Options } from '../options.ts';

export const shape = { recordBytes: 1000, batchBytes: 64 * 1024 };
export const segmentBytes = 64 * 1024 * 1024;

export async function startFixture(options: Options, ends: AsyncDisposableStack) {
  const server = await startS3Server({ skip: () => {} });
  if (server === null) throw new Error('minio is not installed');
  ends.defer(() => server.stop());
  const bucket = await server.newBucket();
  const own = { 'log.segment.delete.delay.ms': '0', ...options.properties };
  const properties = { ...eagerTier, ...server.brokerProperties(bucket), ...own };
  const node = await startMillrace({ properties }, { after: (end) => ends.defer(end) });
  const wire = await TestConnection.connect(node.port);
  ends.defer(() => wire.close());
  return { server, bucket, node, wire };
}

export type TierFixture = Awaited<ReturnType<typeof startFixture>>;

export async function bucketOf({ server, bucket }: TierFixture, ends: AsyncDisposableStack): Promise<ObjectStore> {
  const { objects } = await openSegmentStore(new Map(Object.entries(server.brokerProperties(bucket))));
  ends.defer(() => objects.close());
  return objects;
}
