/** Java's and librdkafka's consumers on mirrored topics. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { aclKey, createAcls, describeAcls } from '#client/acls.ts';
import { setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { withRetries } from '#client/with-retries.ts';
import { type CleanupScope, StartedProgram } from '../../../packaging/shipped/started-program.ts';
import { apacheKafkaClasspath, javaFlags } from '../../../support/apache/apache-kafka.ts';
import { javaProgram } from '../../../support/apache/java-program.ts';
import { kcatPath, runKcat } from '../../../support/clients/kcat.ts';
import { until } from '../../../support/nodes/until.ts';
import { acl } from '../../../support/samples/acl-text.ts';
import type { Migration } from './sources.ts';

const protocols = ['classic', 'consumer'] as const;

/** All Java consumers share one JVM. */
export class JavaConsumers {
  private readonly program: StartedProgram;
  private count = 0;

  constructor(t: CleanupScope) {
    const source = join(import.meta.dirname, '../../../support/apache/java/GroupReaders.java');
    this.program = new StartedProgram(t, 'java', [...javaFlags(), ...javaProgram(source, apacheKafkaClasspath()!)], {});
  }

  start(bootstrap: string, topic: string, group: string, protocol: string, reset: string, count: number) {
    const { program } = this;
    const name = `consumer-${this.count++}`;
    program.child.stdin!.write(`${[name, bootstrap, topic, group, protocol, reset, count].join(' ')}\n`);
    const values = () =>
      Array.from(program.printed.matchAll(new RegExp(`^${name} read (.*)\n`, 'gm')), ([, value]) => value);
    return {
      values,
      ready: () => program.prints(new RegExp(`${name} ready`)),
      closed: () => program.prints(new RegExp(`${name} closed`)).then(values),
    };
  }
}

export async function continuesFromCopiedOffsets(migration: Migration, java: JavaConsumers): Promise<void> {
  const { source, local, cluster, from } = migration;
  await migration.createTopic('events');
  await migration.write('events', ['a', 'b', 'c', 'd']);
  const reading = acl('allow User:app Read Topic events');
  await createAcls(source, [reading]);
  const inJava = (bootstrap: string, group: string, protocol: string, reset: string, count: number) =>
    java.start(bootstrap, 'events', group, protocol, reset, count).closed();
  const inKcat = async (bootstrap: string, reset: string, count: number) => {
    const flags = ['-G', 'kcat', '-X', `auto.offset.reset=${reset}`, '-c', String(count), '-q', 'events'];
    const { stdout, stderr, code } = await runKcat(['-b', bootstrap, ...flags]);
    assert.equal(code, 0, stderr);
    return stdout.trim().split('\n');
  };
  const before = await Promise.all([
    ...protocols.map((each) => inJava(from.bootstrap, each, from.release === '4.4' ? each : 'classic', 'earliest', 2)),
    inKcat(from.bootstrap, 'earliest', 2),
  ]);
  assert.deepEqual(before, Array(3).fill(['a', 'b']));
  await migration.mirror('events', '--topics events --acls');
  assert.match(await migration.promote('events', '--fence'), /offsets of 3 groups/);
  const aclsOf = async (client: typeof local) => (await describeAcls(client))!.map(aclKey).sort();
  const fence = ['*', 'millrace-mirror-fence'].map((user) => acl(`deny User:${user} Write Topic events`));
  assert.deepEqual(await aclsOf(source), [reading, ...fence].map(aclKey).sort());
  assert.deepEqual(await aclsOf(local), [aclKey(reading)]);
  await cluster.produce('events', ['e']);
  const after = await Promise.all([
    ...protocols.map((each) => inJava(cluster.address, each, each, 'none', 3)),
    inKcat(cluster.address, 'error', 3),
  ]);
  assert.deepEqual(after, Array(3).fill(['c', 'd', 'e']));
}

export async function copiesShareOffsets(migration: Migration): Promise<void> {
  const { source, local } = migration;
  await migration.createTopic('jobs');
  await migration.write('jobs', ['a', 'b', 'c']);
  const move = (offset: number) =>
    withRetries(() => setShareGroupOffsets(source, 'workers', [{ topic: 'jobs', partition: 0, offset }]));
  await move(1);
  await migration.mirror('jobs');
  await move(2);
  await migration.promote('jobs');
  assert.deepEqual(
    (await shareGroupOffsets(local, 'workers')).map(({ startOffset }) => startOffset),
    [2],
  );
}

/** After a leader change, clients validate their positions with epochs far below the partition's leader epoch. */
export async function readsLive(t: TestContext, migration: Migration, java: JavaConsumers): Promise<void> {
  const { cluster } = migration;
  await migration.createTopic('live');
  await migration.write('live', ['before']);
  await migration.mirror('live');
  await cluster.read('live', { count: 1 });
  const expected = ['one', 'two', 'three', 'promoted', 'moved'];
  const inJava = protocols.map((each) => java.start(cluster.address, 'live', `live-${each}`, each, 'latest', 5));
  const kcat = new StartedProgram(
    t,
    kcatPath()!,
    ['-b', cluster.address, '-Cut', 'live', '-o', 'end', '-f', 'read %s\n'],
    {},
  );
  await Promise.all([...inJava.map(({ ready }) => ready()), kcat.prints(/Reached end of topic/)]);
  const all = () => [
    ...inJava.map(({ values }) => values()),
    Array.from(kcat.printed.matchAll(/^read (.*)\n/gm), ([, value]) => value),
  ];
  for (const [index, value] of expected.entries()) {
    if (value === 'promoted') await migration.promote('live');
    else await cluster.faults.moveLeader('live', 0);
    await (index < 3 ? migration.write('live', [value]) : cluster.produce('live', [value]));
    await until(() => all().every((values) => values.length > index)).catch(() => assert.fail(JSON.stringify(all())));
    assert.deepEqual(all(), Array(3).fill(expected.slice(0, index + 1)));
  }
}
