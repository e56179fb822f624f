import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { decodeUtf8 } from '#engine/protocol/utf8.ts';
import { readSchema } from '#tools/generate/output.ts';
import { askApache } from '../golden/apache-codecs.ts';
import { codecOf, encodeToBytes, toHex } from '../golden/generated-codec.ts';
import { makeSample } from '../golden/message-samples.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { mutate } from './mutate.ts';

const seed = Number(process.env.MILLRACE_SEED ?? 1);

interface Case {
  readonly line: string;
  /** The result in the form of Apache Kafka's response, apart from the wording of errors. */
  readonly response: string;
  /** Whether Millrace rejected input that Kafka may accept. */
  readonly stricter: boolean;
}

/**
 * Millrace rejects three things that Kafka accepts: a known tagged field with the wrong size (Kafka ignores the size),
 * varints of more than 32 bits (Kafka drops the excess), and compact lengths of 2^31 or more (Kafka reads them as
 * null).
 */
function isStricter(error: ProtocolError): boolean {
  if (error.reason === 'bad-varint' || /tagged field/.test(error.message)) return true;
  return Number(/\d+/.exec(error.message)?.[0] ?? 0) >= 2 ** 31 - 1;
}

async function mutatedMessages(random: SeededRandom): Promise<Case[]> {
  const cases: Case[] = [];
  for (const message of readSchema().messages) {
    const codec = await codecOf(message);
    for (let version = message.versions.lowest; version <= message.versions.highest; version++) {
      for (const style of ['full', 'random-1'] as const) {
        for (let run = 0; run < 3; run++) {
          const bytes = mutate(encodeToBytes(codec, makeSample(message, version, style), version), random);
          const line = `{"name":"${message.name}","version":${version},"hex":"${toHex(bytes)}"}`;
          try {
            const response = toHex(encodeToBytes(codec, codec.decode(new Reader(bytes), version), version));
            cases.push({ line, response, stricter: false });
          } catch (error) {
            assert.ok(error instanceof ProtocolError, `${line}: ${(error as Error).stack}`);
            cases.push({ line, response: `error: ${error.message}`, stricter: isStricter(error) });
          }
        }
      }
    }
  }
  return cases;
}

function mutatedTexts(random: SeededRandom): Case[] {
  const pieces = [0xe2, 0x82, 0xac, 0xf0, 0x9d, 0x84, 0x9e, 0xed, 0xa0, 0x80, 0xc3, 0xf4, 0x8f, 0x41];
  return Array.from({ length: 5000 }, () => {
    const bytes = new Uint8Array(1 + random.below(8));
    for (let at = 0; at < bytes.length; at++) {
      bytes[at] = random.oneIn(2) ? random.below(256) : pieces[random.below(pieces.length)]!;
    }
    const text = Buffer.from(decodeUtf8(bytes, 0, bytes.length), 'utf16le').swap16();
    return { line: `{"utf8":"${toHex(bytes)}"}`, response: toHex(text), stricter: false };
  });
}

test(`corrupt messages decode with the same result as in Apache Kafka (seed ${seed})`, async (t) => {
  if (!requireApacheKafka(t)) return;
  const random = new SeededRandom(seed);
  const cases = [...(await mutatedMessages(random)), ...mutatedTexts(random)];
  const theirs = await askApache(cases.map(({ line }) => line));
  const failures: string[] = [];
  let refused = 0;
  for (const [index, { line, response, stricter }] of cases.entries()) {
    const same = response === theirs[index] || (response.startsWith('error') && theirs[index]!.startsWith('error'));
    if (response.startsWith('error')) refused++;
    if (!same && !stricter) failures.push(`${line}\n  ours   ${response}\n  theirs ${theirs[index]}`);
  }
  assert.deepEqual(failures.slice(0, 3), [], `${failures.length} of ${cases.length} differ`);
  t.diagnostic(`${cases.length} cases, ${refused} refused`);
});
