import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { notUtf8 } from '#engine/base/undecodable.ts';
import { brokerConfigWarnings, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import {
  PropertiesError,
  parseOverride,
  parseProperties,
  propertiesLimits,
} from '#engine/metadata/config/properties.ts';
import { askOracle } from '../../../../golden/config/apache-config.ts';
import { requireKafkaClasses } from '../../../../support/apache/apache-kafka.ts';
import fc from '../../../../support/samples/fast-check.ts';

const parse = (text: string) => Object.fromEntries(parseProperties(text));

test('comments, separators, continuations and escapes are parsed', () => {
  assert.deepEqual(parse('# a=b\n! c=d\n\n a = b \n c:d\ne f\ng'), { a: 'b ', c: 'd', e: 'f', g: '' });
  assert.deepEqual(parse('a=1,\\\n   2,\\\r\n\t3\nb=x'), { a: '1,2,3', b: 'x' });
  assert.deepEqual(parse('a\\ b\\=c=\\u0041\\t\\q\\\\'), { 'a b=c': 'A\tq\\' });
  assert.deepEqual(parse('a=1\\'), { a: '1' });
  assert.deepEqual(parse('a=1\na=2'), { a: '2' });
});

test('a malformed escape and an oversized file are rejected', () => {
  assert.throws(() => parseProperties('a=\\u12'), PropertiesError);
  assert.throws(() => parseProperties('x'.repeat(propertiesLimits.characters + 1)), PropertiesError);
  const many = Array.from({ length: propertiesLimits.entries + 1 }, (_, i) => `k${i}=v`).join('\n');
  assert.throws(() => parseProperties(many), PropertiesError);
});

test('a value that is not UTF-8 is refused without being quoted, and a comment that is not does no harm', () => {
  const read = (text: string, encoding: BufferEncoding) =>
    parseProperties(new TextDecoder().decode(Buffer.from(text, encoding)));
  assert.deepEqual(read('# München\nnode.id=1', 'latin1'), new Map([['node.id', '1']]));
  const message = `the value of password ${notUtf8}`;
  assert.throws(() => read('password=münchen', 'latin1'), { name: 'PropertiesError', message });
  for (const text of ['\ufeff# a comment\r\na=b', 'a=b'])
    assert.throws(() => read(text, 'utf16le'), /not UTF-8.*UTF-16/);
});

test('a file parses the same regardless of BOM, line endings, whitespace and escapes', () => {
  const plain = 'log.dirs=/data/a,/data/b\nbroker.rack=münchen\n';
  const variants = {
    'byte order mark': `\ufeff${plain}`,
    CRLF: plain.replaceAll('\n', '\r\n'),
    'blanks around': ' log.dirs = /data/a,/data/b\n\tbroker.rack = münchen\n',
    continuation: 'log.dirs=/data/a,\\\r\n    /data/b\r\nbroker.rack=münchen',
    escapes: 'log.dirs=/data/a,/data/b\nbroker.rack=m\\u00fcnchen\n',
  };
  for (const [how, text] of Object.entries(variants)) {
    const read = parseProperties(new TextDecoder().decode(new TextEncoder().encode(text)));
    assert.deepEqual(Object.fromEntries(read), { 'log.dirs': '/data/a,/data/b', 'broker.rack': 'münchen' }, how);
  }
});

test('any text yields the same entries as java.util.Properties', async (t) => {
  if (!requireKafkaClasses(t)) return;
  const piece = fc.constantFrom(
    ...'aB#!=: \t\f\n\r\\',
    '\\\n',
    '\\\r\n',
    '\\u0041',
    '\\u00',
    '\\t',
    '  ',
    '=',
    '\n#',
    'é',
  );
  const texts = fc.sample(
    fc.array(piece, { maxLength: 24 }).map((list) => list.join('')),
    1_500,
  );
  const escaped = texts.map((text) => `properties|${encode(text)}`);
  const responses = (await askOracle(`${escaped.join('\n')}\n`)).split('\n');
  assert.equal(responses.length, texts.length);
  for (const [index, text] of texts.entries()) {
    const response: string | { readonly entries: readonly string[] } = JSON.parse(responses[index]);
    // In Java, whether a trailing backslash yields an empty key depends on the line ending.
    const isDoubtful = /\\[\r\n]{0,2}$/.test(text);
    let theirs: unknown = response;
    if (typeof response !== 'string') {
      const pairs = response.entries.flatMap((key, at) => (at % 2 === 0 ? [[key, response.entries[at + 1]]] : []));
      theirs = pairs.filter(([key]) => key !== '' || !isDoubtful);
    }
    let ours: unknown;
    try {
      const pairs = [...parseProperties(text)].sort(([a], [b]) => (a < b ? -1 : 1));
      ours = pairs.filter(([key]) => key !== '' || !isDoubtful);
    } catch (error) {
      assert.ok(error instanceof PropertiesError);
      ours = error.message;
    }
    assert.deepEqual(ours, theirs, JSON.stringify(text));
  }
});

/** Hex-encodes text for the oracle, because a command line cannot carry line endings and whitespace. */
function encode(text: string): string {
  return [...text].map((one) => `${one.charCodeAt(0).toString(16).padStart(4, '0')}`).join('');
}

test('an override must have the form key=value', () => {
  assert.deepEqual(parseOverride('log.dirs=/a=b'), ['log.dirs', '/a=b']);
  assert.throws(() => parseOverride('log.dirs'), PropertiesError);
  assert.throws(() => parseOverride('=x'), PropertiesError);
});

for (const name of ['server', 'broker', 'controller']) {
  test(`config/${name}.properties is a valid configuration`, () => {
    const bytes = readFileSync(join(import.meta.dirname, `../../../../../config/${name}.properties`));
    const config = parseBrokerConfig(parseProperties(new TextDecoder().decode(bytes)));
    assert.deepEqual(brokerConfigWarnings(config), []);
    assert.equal(config.isBroker, name !== 'controller');
    assert.equal(config.isController, name !== 'broker');
  });
}
