import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { errorCode, errorMessage, errorName, isRetriable } from '#engine/protocol/errors.ts';
import { readSchema } from '#tools/generate/output.ts';
import type { Message } from '#tools/generate/schema.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { askApache } from './apache-codecs.ts';
import { codecOf, decodeAll, encodeToBytes, normal, toHex } from './generated-codec.ts';
import {
  goldenFile,
  goldenStyle,
  makeSample,
  type Sample,
  type SampleStyle,
  sampleStyles,
  sampleToJson,
  withDefaults,
} from './message-samples.ts';

interface Case {
  readonly message: Message;
  readonly version: number;
  readonly style: SampleStyle;
  readonly sample: Sample;
}

function allCases(): Case[] {
  const cases: Case[] = [];
  for (const message of readSchema().messages) {
    for (let version = message.versions.lowest; version <= message.versions.highest; version++) {
      for (const style of sampleStyles)
        cases.push({ message, version, style, sample: makeSample(message, version, style) });
    }
  }
  return cases;
}

function lineOf({ message, version, sample }: Case): string {
  return `{"name":"${message.name}","version":${version},"json":${sampleToJson(message, sample)}}`;
}

/** Clients often see the messages of these error codes, so they must match Kafka's. */
const toldCodes = [3, 7, 15, 29, 30, 31, 42, 53, 80, 83, 84, 89];

function checkErrorCodes(responses: readonly string[]): void {
  const own = Object.values(errorCode).map((code, index) => {
    const [, , ...text] = responses[index]!.split(' ');
    const message = toldCodes.includes(code) ? errorMessage(code) : text.join(' ');
    return `${errorName(code)} ${isRetriable(code)} ${message}`;
  });
  assert.deepEqual(own, responses);
}

test('every message version encodes as in Apache Kafka, and every error code has the same meaning', async (t) => {
  if (!requireApacheKafka(t)) return;
  const cases = allCases();
  const codes = Object.values(errorCode);
  const responses = await askApache([...cases.map(lineOf), ...codes.map((code) => `{"error":${code}}`)]);
  checkErrorCodes(responses.splice(cases.length));
  assert.equal(responses.length, cases.length);
  checkGoldenFile(cases, responses);
  const failures: string[] = [];
  for (const [index, { message, version, style, sample }] of cases.entries()) {
    const codec = await codecOf(message);
    try {
      assertSameHex(toHex(encodeToBytes(codec, sample, version)), responses[index]!, 'encoded');
      const decoded = decodeAll(codec, Buffer.from(responses[index]!, 'hex'), version);
      assert.deepEqual(normal(decoded), normal(withDefaults(message, sample)), 'decoded');
      assertSameHex(toHex(encodeToBytes(codec, decoded, version)), responses[index]!, 'encoded again');
    } catch (error) {
      failures.push(`${message.name} ${version} ${style}: ${(error as Error).message.slice(0, 400)}`);
    }
  }
  assert.deepEqual(failures.slice(0, 15), [], `${failures.length} of ${cases.length} differ`);
  t.diagnostic(`${cases.length} samples of ${new Set(cases.map((one) => one.message.name)).size} messages`);
});

/** Checks that the golden file, which lets tests run without Java, matches Apache Kafka's output for one style. */
function checkGoldenFile(cases: readonly Case[], responses: readonly string[]): void {
  const text = cases
    .map(({ message, version, style }, index) =>
      style === goldenStyle ? `${message.name} ${version} ${responses[index]}\n` : '',
    )
    .join('');
  if (process.env.MILLRACE_WRITE_GOLDEN === '1') writeFileSync(goldenFile, text);
  else assert.equal(readFileSync(goldenFile, 'utf8'), text, 'write the file again with MILLRACE_WRITE_GOLDEN=1');
}

/** Reports the position of the first difference, because some samples are too long to print. */
function assertSameHex(ours: string, theirs: string, what: string): void {
  if (ours === theirs) return;
  if (theirs.startsWith('error')) assert.fail(`${what}: Apache Kafka returns ${theirs}`);
  let at = 0;
  while (ours[at] === theirs[at]) at++;
  const from = Math.max(0, at - 24);
  assert.fail(
    `${what}: at byte ${at >> 1} of ${theirs.length >> 1}: ours …${ours.slice(from, at + 40)}, theirs …${theirs.slice(from, at + 40)}`,
  );
}
