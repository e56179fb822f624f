/**
 * bin/kafka-storage.sh matches Apache Kafka's storage tool, and each broker starts on what the other tool formatted.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { startApacheKafka } from '../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../support/apache/apache-tools.ts';
import { propertiesText, startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { runScript } from '../support/nodes/run-script.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const clusterId = 'MkU3OEVBNTcwNTJENDM2Qg';
const directoryId = 'JEXY6aqzQY-32P5TStzaFg';
const otherDirectoryId = 'MvDxzVmcRsaTz33bUuRU6A';
const storageTool = 'kafka.tools.StorageTool';

interface RunResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}
type Run = (args: readonly string[]) => Promise<RunResult>;

const ours: Run = (args) => runScript('kafka-storage.sh', args);

function properties(home: string, changes: Readonly<Record<string, string | null>>): Record<string, string> {
  const all: Record<string, string | null> = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.quorum.bootstrap.servers': 'localhost:9093',
    listeners: 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
    'controller.listener.names': 'CONTROLLER',
    'log.dirs': `${home}/a,${home}/b`,
    ...changes,
  };
  return Object.fromEntries(Object.entries(all).filter((entry): entry is [string, string] => entry[1] !== null));
}

const staticVoters = { 'controller.quorum.bootstrap.servers': null, 'controller.quorum.voters': '1@localhost:9093' };
const brokerOnly = { 'process.roles': 'broker', listeners: 'PLAINTEXT://localhost:9092', 'node.id': '2' };

interface Scenario {
  readonly changes?: Readonly<Record<string, string | null>>;
  readonly calls: readonly string[];
}

/** Each scenario's calls run in order on the same directories. `-c FILE` is added to `info` and `format`. */
const scenarios: Readonly<Record<string, Scenario>> = {
  'alone, and again': {
    calls: [
      'info',
      `format -t ${clusterId}`,
      `format -t ${clusterId} --standalone`,
      'info',
      `format -t ${clusterId} -s`,
      `format -t ${clusterId} -s -g`,
      'format -t otherIDxxxxxxxxxxxxxxxx -s -g',
    ],
  },
  'without initial controllers': { calls: [`format -t ${clusterId} -N`, 'info'] },
  'voters of the configuration': {
    changes: staticVoters,
    calls: [`format -t ${clusterId} -s`, `format -t ${clusterId} -f kraft.version=1`, `format -t ${clusterId}`],
  },
  'one of two initial controllers': {
    calls: [`format -t ${clusterId} -I 1@localhost:9093:${directoryId},2@localhost:9095:${otherDirectoryId}`, 'info'],
  },
  'not among the initial controllers': {
    calls: [`format -t ${clusterId} -I 2@localhost:9095:${otherDirectoryId}`],
  },
  'a broker': { changes: brokerOnly, calls: [`format -t ${clusterId} -s`, `format -t any -r 3.9`, 'info'] },
  'metadata elsewhere': {
    changes: { 'metadata.log.dir': 'HOME/m' },
    calls: [`format -t ${clusterId} -s -f group.version=0 -f share.version=0`, 'info'],
  },
  'an older release': { calls: [`format -t ${clusterId} -s -r 3.8`] },
  errors: {
    calls: [
      `format -t ${clusterId} -s -r 9.9`,
      `format -t ${clusterId} -s -f foo=1`,
      `format -t ${clusterId} -s -f kraft.version=0`,
      `format -t ${clusterId} -s -f kraft.version=2`,
      `format -t ${clusterId} -s -f group.version=9`,
      `format -t ${clusterId} -s -f group.version`,
      `format -t ${clusterId} -s -f group.version=x`,
      `format -t ${clusterId} -s -f metadata.version=99`,
      `format -t ${clusterId} -s -f metadata.version=31`,
      `format -t ${clusterId} -s -r 3.7 -f metadata.version=20`,
      `format -t ${clusterId} -s -r 3.9 -f eligible.leader.replicas.version=1`,
      `format -t ${clusterId} -I bogus`,
      `format -t ${clusterId} -I 1@localhost:9093`,
      `format -t ${clusterId} -I 1@localhost:9093:${directoryId},1@localhost:9094:${otherDirectoryId}`,
    ],
  },
  'without a node': {
    calls: [
      'version-mapping',
      'version-mapping -r 3.9-IV0',
      'version-mapping -r 4.4',
      'version-mapping -r 4.4-IV0',
      'feature-dependencies -f transaction.version=2',
      'feature-dependencies -f eligible.leader.replicas.version=1',
      'feature-dependencies -f metadata.version=17 -f group.version=9',
      'feature-dependencies -f foo=1',
      'feature-dependencies -f metadata.version=99',
    ],
  },
};

async function runScenario(scenario: Scenario, run: Run, home: string): Promise<string[]> {
  const file = join(home, 'server.properties');
  const written = propertiesText(properties(home, scenario.changes ?? {})).replaceAll('HOME', home);
  writeFileSync(file, written);
  const told: string[] = [];
  for (const call of scenario.calls) {
    const words = call.split(' ');
    if (words[0] === 'info' || words[0] === 'format') words.push('-c', file);
    const ran = await run(words);
    told.push(`$ ${call}`, `status ${ran.code}`, ...comparable(ran, home), ...filesIn(home));
  }
  return told;
}

/** The output without stack traces, paths, random values and our hints. Directories may be formatted in any order. */
function comparable({ stdout, stderr }: RunResult, home: string): string[] {
  const lines = `${stdout}\n${stderr}`
    .replaceAll(home, 'HOME')
    .split('\n')
    .filter((line) => !/^\tat |^\s*$|^Caused by|^SLF4J|log4j|^Hint: /i.test(line))
    .map((line) => line.replace(/^(Exception in thread "main" )?java\.[\w.]+: /, ''))
    .map((line) => line.replace(/directory\.id=[^,}]{22}/, 'directory.id=D'))
    // Apache Kafka reports whichever directory comes first in hash order, which is random here.
    .map((line) => line.replace(/^(Log directory HOME\/|Invalid cluster\.id in: HOME\/)\w+/, '$1x'));
  return [
    ...lines.filter((line) => !line.startsWith('Formatting ')),
    ...lines.filter((line) => line.startsWith('Formatting ')).sort(),
  ];
}

/** Excludes checkpoints, which differ between the tools for older releases. See metadata-log-apache.test.ts. */
function filesIn(home: string): string[] {
  const names = readdirSync(home, { recursive: true }).map(String).sort();
  return names.filter((name) => !/^(server\.properties|log)$|__cluster_metadata-0|\.checkpoint$/.test(name));
}

test("the storage tool's output, exit status and files match Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  for (const [name, scenario] of Object.entries(scenarios)) {
    const [a, b] = [tempDirFor(t), tempDirFor(t)];
    const theirs = await runScenario(scenario, (args) => tools.run(storageTool, args), a);
    assert.deepEqual(await runScenario(scenario, ours, b), theirs, name);
  }
});

async function dump(tools: ApacheTools, file: string): Promise<string> {
  const text = await tools.output(tool.dumpLogSegments, ['--cluster-metadata-decoder', '--files', file]);
  return text
    .replace(/^Dumping .*$/gm, '')
    .replace(/CreateTime: \d+/g, 'CreateTime: T')
    .replace(/crc: \d+/g, 'crc: C')
    .replace(/"lastContainedLogTimestamp":[1-9]\d*/g, '"lastContainedLogTimestamp":T');
}

test("checkpoints with initial controllers have the same records as Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const voters = `1@127.0.0.1:9093:${directoryId},2@localhost:9095:${otherDirectoryId},3@c.example:9:${clusterId}`;
  const scenario = { calls: [`format -t ${clusterId} -f share.version=1 -I ${voters}`] };
  const [a, b] = [tempDirFor(t), tempDirFor(t)];
  await runScenario(scenario, (args) => tools.run(storageTool, args), a);
  await runScenario(scenario, ours, b);
  const name = '__cluster_metadata-0/00000000000000000000-0000000000.checkpoint';
  const theirs = await dump(tools, join(a, 'a', name));
  assert.match(theirs, /isvalid: true/);
  assert.equal(await dump(tools, join(b, 'a', name)), theirs);
  const owner = (home: string) => /directory\.id=(.*)/.exec(readFileSync(join(home, 'a/meta.properties'), 'utf8'))?.[1];
  assert.equal(owner(b), directoryId);
  assert.equal(owner(a), directoryId);
});

const formats: Readonly<Record<string, readonly string[]>> = {
  standalone: ['--standalone'],
  'initial controllers': ['--initial-controllers', `1@127.0.0.1:29093:${directoryId}`],
};

/** Writes a properties file for formatting only. The node that later uses the directory has its own ports. */
function nodeFile(t: TestContext): { readonly file: string; readonly data: string } {
  const home = tempDirFor(t);
  const data = join(home, 'data');
  const file = join(home, 'server.properties');
  writeFileSync(file, propertiesText(properties(home, { 'log.dirs': data })));
  return { file, data };
}

test('Millrace starts on a directory that Apache Kafka formatted', async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  for (const flags of Object.values(formats)) {
    const { file, data } = nodeFile(t);
    await tools.output(storageTool, ['format', '-t', clusterId, '-c', file, ...flags]);
    const node = await startMillrace({ directory: data }, t);
    assert.ok(node.output().includes(`node 1 of cluster ${clusterId}`), node.output());
    await node.stop();
  }
});

test('Apache Kafka starts on a directory that Millrace formatted', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const flags of Object.values(formats)) {
    const { file, data } = nodeFile(t);
    const formatted = await ours(['format', '-t', clusterId, '-c', file, ...flags]);
    assert.equal(formatted.code, 0, formatted.stderr);
    const broker = await startApacheKafka({ logDirectory: data, format: false });
    try {
      assert.match(readFileSync(join(data, 'meta.properties'), 'utf8'), new RegExp(`cluster.id=${clusterId}`));
    } finally {
      await broker.stop();
    }
  }
});

test('scripts run from any directory and through links', async (t) => {
  const home = tempDirFor(t);
  symlinkSync(join(import.meta.dirname, '../../bin/kafka-storage.sh'), join(home, 'one'));
  symlinkSync('one', join(home, 'two'));
  const ran = await runCommand(join(home, 'two'), ['random-uuid'], { cwd: home });
  assert.equal(ran.code, 0, ran.stderr);
  assert.match(ran.stdout, /^[\w][\w-]{21}\n$/);
});

test('the first users are written without their passwords, and an invalid user stops the formatting', async (t) => {
  const home = tempDirFor(t);
  const file = join(home, 'server.properties');
  writeFileSync(file, propertiesText(properties(home, {})));
  const formatWith = (user: string): Promise<RunResult> =>
    ours(['format', '-t', clusterId, '-s', '-c', file, '-S', user]);
  const errors: readonly (readonly [user: string, text: RegExp])[] = [
    ['SCRAM-SHA-1=[name=alice,password=geheim]', /^The add-scram mechanism SCRAM-SHA-1 is not supported/],
    ['SCRAM-SHA-256=[name=alice]', /^You must supply one of 'password' or 'saltedpassword'/],
    ['SCRAM-SHA-256=[name=alice,password=geheim,iterations=10]', /^The 'iterations' value must be >= 4096/],
    ['SCRAM-SHA-256=[name=alice,password=geheim,more=1]', /^Unknown SCRAM configurations: more/],
  ];
  for (const [user, text] of errors) {
    const ran = await formatWith(user);
    assert.equal(ran.code, 1);
    assert.match(ran.stderr, text);
    assert.doesNotMatch(ran.stderr + ran.stdout, /geheim/);
  }
  assert.deepEqual(filesIn(home), []);
  const ran = await formatWith('SCRAM-SHA-256=[name=alice,password=geheim]');
  assert.equal(ran.code, 0, ran.stderr);
  const written = readFileSync(join(home, 'a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint'));
  assert(written.includes('alice'));
  assert(!written.includes('geheim') && !ran.stdout.includes('geheim'));
});
