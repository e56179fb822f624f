import '../../../../support/nodes/no-cloud-credentials.ts';
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { restorePropertiesLink, runEnsure } from '#cli/millrace/container/ensure.ts';
import { installation } from '#features/common/installation.ts';

test('with an empty volume on /etc/kafka, the commands in ensure run and find the properties', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ensure-'));
  const at = (path: string) => join(folder.path, path);
  execFileSync(join(installation, 'docker/layout.sh'), [folder.path]);
  rmSync(at('etc/kafka'), { recursive: true });
  mkdirSync(at('etc/kafka'));
  writeFileSync(at('server.properties'), 'node.id=1');
  appendFileSync(at('etc/confluent/docker/ensure'), `cp ${at('etc/kafka/kafka.properties')} ${at('seen')}; exit 3\n`);
  const warnings: string[] = [];
  const environment = { PATH: process.env.PATH, MILLRACE_CONTAINER_ROOT: folder.path };
  const container = { environment, warn: (text: string) => void warnings.push(text) };
  restorePropertiesLink(container, at('server.properties'));
  runEnsure(container);
  assert.equal(readFileSync(at('seen'), 'utf8'), 'node.id=1');
  assert.match(warnings.join(), /ensure has failed: status 3$/);
});
