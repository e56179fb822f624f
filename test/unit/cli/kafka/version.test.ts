import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import type { Command } from '#cli/kit/command.ts';
import { runOurs } from '../../../support/apache/same-command.ts';

const cli = join(import.meta.dirname, '../../../../cli/kafka');
/** These scripts do not accept the flags of Apache Kafka's tools. */
const without = ['kafka-server-daemon.ts', 'kafka-server-stop.ts'];

const scripts = globSync('kafka-*.ts', { cwd: cli }).filter((each) => !without.includes(each));
assert.ok(scripts.includes('kafka-topics.ts'));

for (const name of scripts) {
  test(`${basename(name, '.ts')} --version prints the release that it matches`, async () => {
    const { run } = (await import(join(cli, name))) as { run: Command };
    assert.deepEqual(await runOurs(run, ['--version']), { code: 0, stdout: '4.4.0\n', stderr: '' });
  });
}
