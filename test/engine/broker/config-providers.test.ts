/** Compares config providers with Apache Kafka's, using random values. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { withProvidedValues } from '#engine/io/config-providers.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { requireApacheKafka, runTool } from '../../support/apache/apache-kafka.ts';
import { propertiesText } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { pick, SeededRandom } from '../../support/samples/seeded-random.ts';
import { providersIn } from '../../support/worlds/config-providers.ts';

process.env.MILL_ID = '$1 seven';

function randomTexts(home: string, count: number): string[] {
  const random = new SeededRandom(421);
  const paths = ['open', 'open/a.properties', 'open/link', 'open/inner/..', 'open-not', 'open-not/a.properties'];
  const variable = (): string => {
    const path = pick(random, [
      '',
      ':',
      `${home}/open:`,
      `${home}/open/a.properties:`,
      `${home}/${pick(random, paths)}:`,
    ]);
    const key = pick(random, ['MILL_ID', 'PATH', 'word', 'with:colon', 'empty', 'line', 'link', 'inner', '']);
    return `\${${pick(random, ['env', 'file', 'dir', 'vault', ''])}:${path}${key}}`;
  };
  const piece = (): string =>
    random.below(3) === 0 ? variable() : pick(random, ['${', '}', ':', '$', 'x', 'env', '']);
  return Array.from({ length: count }, () => Array.from({ length: 1 + random.below(4) }, piece).join(''));
}

test('config provider variables resolve as in Apache Kafka, but unresolved variables are rejected', async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = tempDirFor(t);
  const settings = providersIn(home);
  const texts = randomTexts(home, 5000);
  const [file, asked] = [join(home, 'server.properties'), join(home, 'texts')];
  writeFileSync(file, propertiesText(Object.fromEntries(settings)));
  writeFileSync(asked, `${texts.join('\n')}\n`);
  const source = join(import.meta.dirname, '../../support/apache/java/ProvidedValues.java');
  const { code, stdout, stderr } = await runTool(source, [file, asked]);
  assert.equal(code, 0, stderr);
  const responses = stdout.split('\n').filter((line) => /^(=|refused$)/.test(line));
  assert.equal(responses.length, texts.length);
  let filled = 0;
  for (const [at, text] of texts.entries()) {
    const theirs = responses[at] === 'refused' ? null : decodeURIComponent(responses[at].slice(1));
    const ours = resolveVariables(settings, text);
    if (ours === null) assert.ok(theirs === null || /\$\{(env|file|dir):/.test(theirs), `${text} is ${theirs}`);
    else assert.equal(ours, theirs, text);
    if (ours !== null && ours !== text) filled += 1;
  }
  assert.ok(filled > 50, `${filled} texts had values`);
});

function resolveVariables(settings: ReadonlyMap<string, string>, text: string): string | null {
  try {
    return withProvidedValues(new Map([...settings, ['value', text]])).get('value')!;
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
}
