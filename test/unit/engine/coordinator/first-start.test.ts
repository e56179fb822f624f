import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type TestContext, test } from 'node:test';
import { mayFormat } from '#engine/coordinator/first-start.ts';
import { withAdvice } from '#engine/coordinator/new-directories.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { KraftStorageError } from '#engine/quorum/kraft-storage.ts';
import { plainProperties } from '../../../support/nodes/millrace.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const byItself = { 'millrace.format.new.directories': 'true' };
const byCommand = { 'millrace.format.new.directories': 'false' };
const file = 'config/server.properties';

function configOf(directories: string, more: Readonly<Record<string, string>> = byCommand) {
  return parseBrokerConfig(new Map(Object.entries({ ...plainProperties(9092, 9093, directories), ...more })));
}

function errorOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    return (error as Error).message;
  }
  return assert.fail('the start is not refused');
}

function directoryWith(t: TestContext, files: readonly string[]): string {
  const directory = tempDirFor(t);
  for (const name of files) {
    mkdirSync(join(directory, name, '..'), { recursive: true });
    writeFileSync(join(directory, name), '');
  }
  return directory;
}

test('with a config file, unformatted directories are rejected as in Apache Kafka, and are not created', (t) => {
  const home = tempDirFor(t);
  const message = errorOf(() => mayFormat(configOf(`${home}/a,${home}/b`), file));
  assert.match(message, /^No readable meta\.properties files found\. /);
  assert.ok(message.includes(`${home}/a, ${home}/b`), message);
  const command = `bin/kafka-storage.sh format --standalone -t $(bin/kafka-storage.sh random-uuid) -c ${file}`;
  assert.ok(message.endsWith(command), message);
  assert.deepEqual(readdirSync(home), []);
});

test('a relative directory is reported as an absolute path', (t) => {
  const directory = join(tempDirFor(t), 'data');
  const message = errorOf(() => mayFormat(configOf(relative(process.cwd(), directory)), file));
  assert.ok(message.includes(`Looked in ${directory}.`), message);
  assert.match(message, /is relative, so it depends on the working directory\./);
});

test('empty and missing directories may be formatted if there is no config file or auto-formatting is enabled', (t) => {
  const home = tempDirFor(t);
  mkdirSync(join(home, 'empty/lost+found'), { recursive: true });
  const directories = `${home}/empty,${home}/absent`;
  assert.equal(mayFormat(configOf(directories), undefined), true);
  assert.equal(mayFormat(configOf(directories, byItself), file), true);
  assert.equal(existsSync(join(home, 'absent')), false);
});

test('a directory that holds files is never formatted by the node itself', (t) => {
  const leftovers: readonly string[][] = [
    ['orders-0/00000000000000000000.log'],
    ['notes.txt'],
    ['__cluster_metadata-0/00000000000000000000.log'],
  ];
  for (const files of leftovers) {
    const directory = directoryWith(t, files);
    for (const given of [undefined, file]) {
      const message = errorOf(() => mayFormat(configOf(directory, byItself), given));
      assert.match(message, /^No readable meta\.properties files found\. /);
      assert.ok(message.includes(`${directory} holds ${files[0]!.split('/')[0]}:`), message);
    }
  }
});

test('an interrupted format does not prevent formatting at the next start', (t) => {
  const directory = directoryWith(t, [
    '.lock',
    'bootstrap.checkpoint',
    'meta.properties.tmp',
    '__cluster_metadata-0/00000000000000000000-0000000000.checkpoint',
  ]);
  assert.equal(mayFormat(configOf(directory, byItself), file), true);
});

test('a directory is not treated as missing if Apache Kafka created it with a misdecoded UTF-8 name', (t) => {
  const home = tempDirFor(t);
  mkdirSync(join(home, 'mÃ¼ller'));
  writeFileSync(join(home, 'mÃ¼ller/meta.properties'), '');
  const message = errorOf(() => mayFormat(configOf(join(home, 'müller'), byItself), file));
  assert.ok(message.endsWith(`mv '${home}/mÃ¼ller' '${home}/müller'`), message);
});

test('a node of a multi-node cluster never formats itself, whatever its configuration', (t) => {
  const voters = { ...byItself, 'controller.quorum.voters': '1@127.0.0.1:9093,2@127.0.0.2:9093' };
  const message = errorOf(() => mayFormat(configOf(tempDirFor(t), voters), file));
  assert.ok(message.endsWith(`bin/kafka-storage.sh format -t CLUSTER_ID -c ${file}`), message);
});

test('a node of a multi-node cluster is never advised to create a new cluster', (t) => {
  const several = {
    ...byCommand,
    'controller.quorum.voters': '',
    'controller.quorum.bootstrap.servers': '127.0.0.1:9093,host2:9093,host3:9093',
  };
  const message = errorOf(() => mayFormat(configOf(tempDirFor(t), several), file));
  assert.doesNotMatch(message, /--standalone|random-uuid/);
  assert.match(message, /kafka-cluster\.sh cluster-id --bootstrap-controller host2:9093 shows its id/);
  assert.ok(message.endsWith(`bin/kafka-storage.sh format --no-initial-controllers -t CLUSTER_ID -c ${file}`), message);
});

test('no directory is auto-formatted if any directory is already formatted', (t) => {
  const [formatted, empty] = [directoryWith(t, ['meta.properties']), tempDirFor(t)];
  assert.equal(mayFormat(configOf(`${formatted},${empty}`), file), false);
});

test('a missing metadata directory is reported with the command that formats it for the same cluster', (t) => {
  const error = new KraftStorageError('no-metadata-directory', 'No meta.properties found.', 'the-cluster');
  const dynamic = { 'controller.quorum.voters': '', 'controller.quorum.bootstrap.servers': 'host2:9093' };
  const advised = withAdvice(error, { config: configOf(tempDirFor(t), dynamic), file }) as Error;
  const command = 'format --ignore-formatted --no-initial-controllers -t the-cluster -c config/server.properties';
  assert.ok(
    advised.message.endsWith(`If the disk was replaced, run: bin/kafka-storage.sh ${command}`),
    advised.message,
  );
  const other = new Error('something else');
  assert.equal(withAdvice(other, { config: configOf(tempDirFor(t)), file }), other);
});
