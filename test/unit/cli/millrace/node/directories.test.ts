import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { asOwnerOf } from '#cli/millrace/node/directories.ts';
import { lockDirectory } from '#engine/io/directory-lock.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

const service = 54_321;
const skip = process.geteuid?.() !== 0 && 'only root can act as another user';

test("root formats as the parent directory's owner, and a root-owned directory is reported", { skip }, async (t) => {
  const home = tempDirFor(t);
  chmodSync(home, 0o755);
  chownSync(home, service, service);
  const [file, data, foreign] = ['server.properties', 'lib/data', 'foreign'].map((name) => join(home, name));
  const lines = [
    'process.roles=broker,controller',
    'listeners=PLAINTEXT://127.0.0.1:2,CONTROLLER://127.0.0.1:1',
    'node.id=4',
    'controller.quorum.voters=4@127.0.0.1:1',
    'controller.listener.names=CONTROLLER',
  ];
  writeFileSync(file, [...lines, `log.dirs=${data}`].join('\n'));
  // Nothing may be imported after dropping root, because the owner may be unable to read the installation.
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      assert.ok(process.geteuid!() === 0 || specifier.startsWith('node:'), `${specifier} is imported without root`);
      return next(specifier, context);
    },
  });
  t.after(() => hooks.deregister());
  await formatNode(file, 'kfY6lnn8QhWZ0eeGolFNqg', {}, (format) => asOwnerOf(data, format));
  assert.deepEqual(
    [data, join(data, 'meta.properties')].map((path) => statSync(path).uid),
    [service, service],
  );
  assert.equal(process.geteuid!(), 0);

  mkdirSync(foreign, 0o755);
  await asOwnerOf(home, () =>
    assert.rejects(lockDirectory(foreign), /foreign belongs to root, and the node runs as user 54321/),
  );
});
