/** Records the traffic between three nodes, which reach each other through the recorder's ports. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { leaderOf } from '../../support/clients/quorum-calls.ts';
import { ClusterNode, freeNodePorts, type Place } from '../../support/nodes/cluster.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import type { FrameRecorder } from '../support/frame-recorder.ts';

/** Snapshots are taken early and the log before them is deleted, so that a late node has to fetch a snapshot. */
const properties = {
  'metadata.log.max.record.bytes.between.snapshots': '2000',
  'internal.metadata.log.segment.bytes': '2000',
  'metadata.max.retention.bytes': '2000',
  'replica.lag.time.max.ms': '1000',
  'num.partitions': '2',
  'default.replication.factor': '3',
};

async function nodeAt(recorder: FrameRecorder, place: Place, places: readonly Place[]) {
  const [own] = await freeNodePorts(1);
  await recorder.relay(place.port, own!.port);
  await recorder.relay(place.controllerPort, own!.controllerPort);
  const listeners = `PLAINTEXT://127.0.0.1:${own!.port},CONTROLLER://127.0.0.1:${own!.controllerPort}`;
  // With several log directories, brokers report their replicas' directories to the controller.
  const home = makeTempDir('millrace-record-');
  const node = new ClusterNode(place, places, {
    properties: {
      ...properties,
      listeners,
      'log.dirs': ['a', 'b'].map((name) => join(home, name)).join(','),
    },
  });
  await node.format();
  return { node, metadata: join(home, 'a/__cluster_metadata-0') };
}

export async function quorumSession(recorder: FrameRecorder): Promise<void> {
  const places = await freeNodePorts(3);
  const members = await Promise.all(places.map((place) => nodeAt(recorder, place, places)));
  const [first, second, late] = members.map(({ node }) => node) as [ClusterNode, ClusterNode, ClusterNode];
  try {
    await Promise.all([first.start(), second.start()]);
    for (let n = 0; n < 40; n++) {
      await eventually(() => tryCreateTopic(places[n % 2]!.port, `metadata-${n}`), 'a topic');
    }
    await eventually(
      async () =>
        members.slice(0, 2).every(({ metadata }) => !readdirSync(metadata).includes(`${'0'.repeat(20)}.log`)) || null,
      'the metadata log begins behind a snapshot',
    );
    await late.start();
    await replicate(places);
    const { leaderId } = await leaderOf(places);
    const leader = members.find(({ node }) => node.place.id === leaderId)!.node.running;
    await leader.stop();
    const others = places.filter(({ id }) => id !== leaderId);
    await leaderOf(others);
    await eventually(() => tryCreateTopic(others[0]!.port, 'after'), 'a topic');
    await leader.restart();
    await replicate(places);
  } finally {
    for (const { node } of members) await node.end();
  }
}

/** Writes to three replicas with a producer that requests a producer ID. */
async function replicate(places: readonly Place[]): Promise<void> {
  const brokers = places.map(({ port }) => `127.0.0.1:${port}`);
  const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (let n = 0; n < 5; n++) await producer.send({ topic: 't0', messages: [{ value: `value ${n}` }] });
  await producer.disconnect();
}
