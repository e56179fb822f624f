import { test } from 'node:test';
import { requireApacheKafka } from '../../../support/apache/apache-kafka.ts';
import { earlierRelease, refusesMirror } from './mixed.ts';

for (const other of ['Apache Kafka', 'f2bcebd7']) {
  test(`a cluster with a node of ${other} refuses a mirror`, async (t) => {
    const program = other === 'f2bcebd7' ? earlierRelease(t, other) : undefined;
    if (program === null || !requireApacheKafka(t)) return;
    const node = program === undefined ? ({ of: 'apache' } as const) : { program };
    await t.test('as a broker', (own) =>
      refusesMirror(own, [{ id: 1 }, { id: 2, roles: 'broker', ...node }], /must support mirroring: broker 2/),
    );
    await t.test('as the controller', (own) =>
      refusesMirror(
        own,
        [
          { id: 1, roles: 'controller', ...node },
          { id: 2, roles: 'broker' },
        ],
        /The controller is Apache Kafka, or a release/,
      ),
    );
  });
}
