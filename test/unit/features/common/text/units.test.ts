import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Command, InvalidArgumentError, type Option } from 'commander';
import { Context } from '#cli/millrace/context.ts';
import { makeProgram } from '#cli/millrace/main.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { durationMs, exactDurationText, parseRate } from '#features/common/text/units.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

test('rates are read with and without units', () => {
  const rates = ['50MB', '50 mb/s', '50M', '50000000', '1.5GiB', ' 1kB '].map(parseRate);
  assert.deepEqual(rates, [5e7, 5e7, 5e7, 5e7, 1.5 * 2 ** 30, 1000]);
  for (const text of ['', '0', '50', '-5MB', '1e9', 'MB', '5 Mbit', '2000GB', '9'.repeat(400)]) {
    assert.throws(() => parseRate(text), /is (not a number of bytes|less than 1 kB|more than 1 TB)/, text);
  }
});

test('a rate that was printed is read back, to three digits', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 1000; round++) {
    const rate = Math.round(10 ** (3 + random.below(8900) / 1000));
    assert.ok(Math.abs(parseRate(`${sizeText(rate)}/s`) / rate - 1) <= 0.005, String(rate));
  }
  assert.deepEqual([0, 999, 999_999, 1_234_567].map(sizeText), ['0 B', '999 B', '1 MB', '1.23 MB']);
});

test('a printed duration is read back exactly, and malformed ones are rejected', () => {
  const parse = durationMs('s', 0, 3_600_000);
  const random = new SeededRandom(1);
  for (let round = 0; round < 1000; round++) {
    for (const ms of [random.below(3_600_001), 1000 * random.below(3601)])
      assert.equal(parse(exactDurationText(ms)), ms);
  }
  for (const text of ['', '2h', '-1s', '1e3', '5M', '1m30s', 's', '9'.repeat(400)]) {
    assert.throws(() => parse(text), InvalidArgumentError, text);
  }
});

const optionsOf = (command: Command): Option[] => [...command.options, ...command.commands.flatMap(optionsOf)];
const options = optionsOf(makeProgram(new Context(process))).filter(({ hidden }) => !hidden);

test('every duration flag accepts every unit, and a bare number has the unit of its flag', () => {
  const durations = options.filter(({ flags }) => /<(seconds|minutes|ms|duration)>|--linger|--max-latency/.test(flags));
  assert.ok(durations.length > 40);
  for (const { flags, long, parseArg } of durations) {
    const parse = (text: string) => parseArg!<unknown>(text, undefined);
    for (const text of ['1.5m', '90000ms', '90000000us', '90000000µs', '.025h', ' 90 s']) {
      assert.equal(parse(text), parse('90s'), `${flags} ${text}`);
    }
    const unit = /<(ms|time)>/.test(flags) ? 'ms' : flags.includes('<minutes>') ? 'm' : 's';
    if (long === '--keep-within' || long === '--retention' || flags === '--older-than <duration>')
      assert.throws(() => parse('7'), /needs a unit, as in 7h or 7d/);
    else assert.equal(parse('300'), parse(`300${unit}`), flags);
  }
});

test('every size and rate flag accepts every form', () => {
  const sizes = options.filter(({ flags }) => flags.includes('<bytes>'));
  assert.ok(sizes.length > 20);
  for (const { flags, parseArg } of sizes) {
    for (const text of ['1000000', '1MB', '1 mb/s', '1000k', '976.5625KiB', '0.000001TB']) {
      assert.equal(parseArg!(text, 0), 1e6, `${flags} ${text}`);
    }
  }
});
