import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import type { ToolResult } from '../../../../support/apache/apache-tools.ts';
import { runOurs } from '../../../../support/apache/same-command.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

test('the printed settings use certificates from one CA for the given hosts', async (t) => {
  const directory = join(tempDirFor(t), 'trial');
  const certificate = (...words: string[]): Promise<ToolResult> =>
    runOurs(run, ['certificate', ...words, '--directory', directory], '');
  const materials = [];
  for (const words of [
    ['node', 'broker1.example.com', '10.0.0.1', '::1'],
    ['client', 'alice'],
  ]) {
    const { code, stdout, stderr } = await certificate(...words);
    assert.equal(code, 0, stderr);
    const file = join(directory, 'settings');
    writeFileSync(file, stdout);
    const properties = readPropertiesFile(file);
    materials.push(await loadMaterial(tlsSettings((key) => properties.get(key) ?? null)));
    assert.equal(statSync(properties.get('ssl.keystore.location')!).mode & 0o777, 0o600);
  }
  const [node, client] = materials.map(({ chain }) => new X509Certificate(chain!));
  const authority = new X509Certificate(materials[0]!.trusted![0]!);
  assert.ok(node!.verify(authority.publicKey) && client!.verify(authority.publicKey));
  assert.ok(node!.checkIssued(authority) && authority.ca);
  assert.ok(node!.checkHost('broker1.example.com') && node!.checkIP('10.0.0.1') && node!.checkIP('::1'));
  assert.equal(client!.subject, 'CN=alice');
  const again = await certificate('client', 'alice');
  assert.notEqual(again.code, 0);
  assert.match(again.stderr, /alice\.pem already exists/);
  assert.match((await certificate('client', '../alice')).stderr, /is not a valid file name/);
});
