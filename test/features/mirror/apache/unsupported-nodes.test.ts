import { test } from 'node:test';
import { requireApacheKafka } from '../../../support/apache/apache-kafka.ts';
import { refusesMirror } from './mixed.ts';

test('a cluster with a node of Apache Kafka refuses a mirror', async (t) => {
  if (!requireApacheKafka(t)) return;
  await t.test('as a broker', (own) =>
    refusesMirror(own, [{ id: 1 }, { id: 2, roles: 'broker', of: 'apache' }], /must support mirroring: broker 2/),
  );
  await t.test('as the controller', (own) =>
    refusesMirror(
      own,
      [
        { id: 1, roles: 'controller', of: 'apache' },
        { id: 2, roles: 'broker' },
      ],
      /The controller is Apache Kafka/,
    ),
  );
});
