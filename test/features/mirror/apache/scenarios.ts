/** The scenarios for a mirror of Apache Kafka. Each release has its own test file, because they take minutes. */
import { test } from 'node:test';
import { requireApacheKafka } from '../../../support/apache/apache-kafka.ts';
import { requireKcat } from '../../../support/clients/kcat.ts';
import { continuesFromCopiedOffsets, copiesShareOffsets, JavaConsumers, readsLive } from './consumers.ts';
import { keepsRecreatedTopic, keepsUncleanlyLostRecords, survivesKills } from './faults.ts';
import { copiesOldFormats, followsCompaction, followsTopics, keepsTransactions, readsTier } from './logs.ts';
import { Migration, type Release, startSource } from './sources.ts';
import { movesStreams } from './streams.ts';

export function testMirrorsOf(release: Release): void {
  test(`a mirror of Apache Kafka ${release}`, { concurrency: 4 }, async (t) => {
    if (!requireApacheKafka(t) || !requireKcat(t)) return;
    const source = await startSource(t, release);
    if (source === null) return;
    const migration = await Migration.start(t, source);
    const java = new JavaConsumers(t);
    const [isNewest, isOldest] = [release === '4.4', release === '2.1'];
    // Exactly-once processing needs Kafka 2.5.
    const scenarios: [isRun: boolean, title: string, run: (own: typeof t) => Promise<void>][] = [
      [
        !isOldest,
        'moves Kafka Streams, which restores its store, with exactly-once results',
        (own) => movesStreams(own, migration, { protocol: 'classic', keepsState: false }),
      ],
      [
        isNewest,
        'moves a streams group, which keeps its store, with exactly-once results',
        (own) => movesStreams(own, migration, { protocol: 'streams', keepsState: true }),
      ],
      [
        true,
        'follows all codecs, new topics and partitions, configs and deleted records',
        () => followsTopics(migration),
      ],
      [
        true,
        'keeps the outcomes of transactions, and is not promoted while one is open',
        () => keepsTransactions(migration),
      ],
      [true, 'has the same last values in a compacted topic', () => followsCompaction(migration)],
      [true, 'appends nothing of a recreated topic', () => keepsRecreatedTopic(migration)],
      [
        true,
        'copies ACLs and offsets, from which consumers continue',
        () => continuesFromCopiedOffsets(migration, java),
      ],
      [true, 'can be read live through leader changes', (own) => readsLive(own, migration, java)],
      [isNewest, 'copies the start offsets of share groups', () => copiesShareOffsets(migration)],
      [isNewest, 'reads tiered records', () => readsTier(migration)],
      [isOldest, 'copies message formats 0 and 1', () => copiesOldFormats(migration)],
    ];
    await Promise.all(scenarios.filter(([isRun]) => isRun).map(([, title, run]) => t.test(title, run)));
  });

  test(`a mirror of two brokers of Apache Kafka ${release}`, async (t) => {
    const source = await startSource(t, release, 2);
    if (source === null) return;
    const migration = await Migration.start(t, source);
    await t.test('has the same batches after kill -9 on either side', () => survivesKills(migration));
    await t.test('keeps the records that an unclean election loses', () => keepsUncleanlyLostRecords(migration));
  });
}
