import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeObserver } from '#engine/coordinator/node-observer.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { brokerState, type NodeCells } from '#engine/metrics/node-cells.ts';
import { raftTrafficFields } from '#engine/metrics/raft-traffic.ts';
import { serverProperties } from '../../../support/worlds/controller-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { privateField } from '../../../support/worlds/private-field.ts';

test('the metrics show a controller as a voter only while the quorum has it as one', (t) => {
  const config = parseBrokerConfig(serverProperties);
  const observer = new NodeObserver({ config, shards: 0, logger: new MemoryLogger() } as never);
  const offsets = { leaderId: () => 2, epoch: () => 1, highWatermark: () => 5, endOffset: () => 5 };
  const quorum = { voters: [], kraftVersion: 1, isLeader: () => false, describeQuorum: () => null };
  const raft = { ...offsets, ...quorum, role: 'follower', isVoter: false, votedId: -1, hasLoss: false, losses: {} };
  observer.watch({
    controller: { isActive: false },
    raft,
    raftTraffic: Object.fromEntries(raftTrafficFields.map((field) => [field, 0])),
    image: new MetadataImage(),
    publishedOffset: () => 5,
    lacksController: () => false,
    warnings: () => [],
  } as never);
  t.after(() => observer.enter(brokerState.shuttingDown));
  const cells = privateField<NodeCells>(observer, 'cells');
  const shown = [true, false].map((isVoter) => {
    raft.isVoter = isVoter;
    observer.enter(brokerState.running);
    return [cells.get('isVoter'), cells.raftRole];
  });
  assert.deepEqual(shown, [
    [1, 'follower'],
    [0, 'observer'],
  ]);
});
