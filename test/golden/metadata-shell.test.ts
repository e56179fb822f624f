/** `kafka-metadata-shell.sh` shows the same tree and command output as Apache Kafka's shell. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { run } from '#cli/kafka/kafka-metadata-shell.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { runApacheShell } from '../support/apache/metadata-shell.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { writeMetadataScenario } from '../support/samples/metadata-scenario.ts';

const home = makeTempDir('millrace-metadata-shell-');
const log = join(home, '00000000000000000000.log');
before(() => writeMetadataScenario(log));
after(() => removeTempDir(home));

const typed = `tree /image
tree /local/version
find
ls
ls / /local
ls /image/*
ls /nope /local
ls /image/topics/byName/foo/0 /image/topics/byName/foo/id /local
ls /image/topics/byName/f?o/{0,2}
ls /image/clientQuotas/*
ls '' /local
ls "/local"
  ls   /local
ls --nope
cat
cat / /nope /local/version/ //local///version /local/version/x
cat /image/topics/byName/{foo
cat /image/configs/{TOPIC,BROKER}*/*
tree
find local/ /nope/ /image/topics/../producerIds
cd image
pwd
ls topics
cd nope
cd provenance
cat provenance
cd topics/byName/foo
pwd
cat 0 ../foo/name
cd ../../../cluster
pwd
cd
pwd
pwd
man nope
man
foo
l
his
exit 3
history 3
exit
ls
`;

test("every command prints the same output as in Apache Kafka's shell", async (t) => {
  if (!requireApacheKafka(t)) return;
  const ours = await runOurs(run, ['--snapshot', log], typed);
  assert.deepEqual([ours.code, ours.stderr], [0, '']);
  assert.equal(ours.stdout, await runApacheShell(log, [], typed));
});
