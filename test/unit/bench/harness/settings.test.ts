/** Options and workload files. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { InvalidArgumentError } from 'commander';
import { parseWorkload, readWorkloadFile } from '#bench/harness/scenarios/openmessaging.ts';
import { workloadOf } from '#bench/harness/settings.ts';
import { slo } from '#cli/millrace/bench/options.ts';
import { CommandError } from '#features/common/command-error.ts';
import { durationIn, size } from '#features/common/text/units.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import fc from '../../../support/samples/fast-check.ts';

const workloadText = `# A comment
name: Two topics
topics: 2
partitionsPerTopic: 16
keyDistributor: "RANDOM_NANO"
messageSize: 4
payloadFile: "payload/four.data"
subscriptionsPerTopic: 3
consumerPerSubscription: 1
producersPerTopic: 4
producerRate: 50000
consumerBacklogSizeGB: 0
testDurationMinutes: 15
`;

test('sizes, times and SLOs are read with their units, and anything else is refused', () => {
  assert.deepEqual(['100', '64KiB', '1.5 MB', '2g'].map(size(0, 1e12)), [100, 65_536, 1_500_000, 2e9]);
  assert.deepEqual(['500us', '20ms', '1.5s', '7'].map(durationIn('ms')), [0.5, 20, 1500, 7]);
  assert.deepEqual(slo('p99.9=1s'), { percent: 99.9, maxMs: 1000 });
  for (const text of ['p0=1ms', 'p101=1ms', '99=1ms', 'p99=', 'p99=-1ms', 'p99=1y']) {
    assert.throws(() => slo(text), InvalidArgumentError, text);
  }
  const unit = fc.constantFrom(...'0159.-e ', 'p', '=', 'ms', 's', 'KiB');
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 6 }), (text) => {
      for (const parse of [size(0, 1e12), durationIn('ms'), (each: string) => slo(`p${each}`).maxMs]) {
        try {
          assert.ok(Number.isFinite(parse(text)) && parse(text) >= 0);
        } catch (error) {
          assert.ok(error instanceof InvalidArgumentError, String(error));
        }
      }
    }),
    { numRuns: 1000 },
  );
});

test('a workload file reads the same with a BOM and CRLF, and options take precedence over it', (t) => {
  const root = tempDirFor(t);
  for (const folder of ['workloads', 'payload']) mkdirSync(join(root, folder));
  const [clean, saved] = ['clean', 'saved'].map((name) => join(root, 'workloads', `${name}.yaml`));
  writeFileSync(clean, workloadText);
  writeFileSync(saved, `\ufeff${workloadText.replaceAll('\n', '  \r\n')}`);
  assert.throws(() => readWorkloadFile(clean, false), /payloadFile payload\/four.data does not exist/);
  assert.equal(readWorkloadFile(clean, true).workload.payload, undefined);
  writeFileSync(join(root, 'payload/four.data'), 'five!');
  assert.throws(() => readWorkloadFile(clean, false), /messageSize is 4, but .* has 5 bytes/);
  writeFileSync(join(root, 'payload/four.data'), 'four');
  const file = readWorkloadFile(saved, false);
  assert.deepEqual(file, readWorkloadFile(clean, false));
  assert.deepEqual([file.name, file.seconds, file.warmUpSeconds, file.backlogBytes], ['Two topics', 900, 60, 0]);
  const { producers, consumers, subscriptions, isKeyed, rate, partitions, payload } = workloadOf(
    { rate: 7 },
    file.workload,
  );
  assert.deepEqual([producers, consumers, subscriptions, isKeyed, rate, partitions], [8, 2, 3, true, 7, 16]);
  assert.equal(String(payload.bytes), 'four');
});

test('a missing, invalid or unsupported workload setting is rejected with its name', () => {
  const refuses = (text: string, cause: RegExp) => assert.throws(() => parseWorkload(text, 'w.yaml'), cause);
  refuses('', /^CommandError: w.yaml is not a workload that can be run: it must be an object/);
  refuses(workloadText.replace('topics: 2', ''), /topics must be a whole number/);
  refuses(workloadText.replace('50000', 'fast'), /producerRate must be a whole number/);
  refuses(`${workloadText}messageSizeDistribution: {}\n`, /messageSizeDistribution is not supported/);
  refuses(`${workloadText}topics: 3\n`, /keys must be unique/);
  const insertion = fc.string({ unit: fc.constantFrom(...'*&![]{}:#|>-"\n\t 0a'), maxLength: 5 });
  fc.assert(
    fc.property(fc.nat(workloadText.length), fc.nat(10), insertion, (at, removed, inserted) => {
      try {
        const { topics } = parseWorkload(workloadText.slice(0, at) + inserted + workloadText.slice(at + removed), 'w');
        assert.ok(Number.isInteger(topics) && topics > 0);
      } catch (error) {
        assert.ok(error instanceof CommandError, String(error));
      }
    }),
    { numRuns: 300 },
  );
});

test('options that contradict each other are refused', () => {
  assert.equal(workloadOf({ acks: '1' }).isIdempotent, false);
  assert.throws(() => workloadOf({ acks: '1', idempotence: true }), /needs --acks all/);
  assert.throws(() => workloadOf({ inFlight: 6 }), /need --no-idempotence/);
  assert.throws(() => workloadOf({ topics: 1000, partitions: 1000 }), /at most 100000 partitions/);
  assert.throws(() => workloadOf({ topicConfig: ['compression.type=gzip'] }), /compression.type must be producer/);
  assert.throws(() => workloadOf({ payload: 'no-such-file' }), /Cannot read no-such-file/);
});

test('a producerRate of ten million in a workload file means an unlimited rate', (t) => {
  const file = join(tempDirFor(t), 'workload.yaml');
  writeFileSync(file, workloadText.replace('50000', '10000000'));
  assert.equal(readWorkloadFile(file, true).workload.rate, null);
});

test('a file of values reads the same with a BOM, CRLF and blank lines', (t) => {
  const payloadLines = join(tempDirFor(t), 'values');
  writeFileSync(payloadLines, '\ufeffab\r\n\r\ncdef\r\n');
  const { payload, recordBytes } = workloadOf({ payloadLines });
  assert.deepEqual([payload.lines!.map((line) => String(Buffer.from(line))), recordBytes], [['ab', 'cdef'], 3]);
  writeFileSync(payloadLines, '\n');
  assert.throws(() => workloadOf({ payloadLines }), /is empty/);
});
