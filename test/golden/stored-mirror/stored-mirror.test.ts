import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { storedSite } from './site.ts';

for (const release of ['05d2930f', 'a2cd0355', '48777d56', '1c8325e0', 'bef9a4cc', '16b8613b']) {
  test(`a stored mirror of ${release} keeps its records and offsets, resumes, and can be promoted`, async (t) => {
    const home = tempDirFor(t);
    execFileSync('tar', ['-xzf', join(import.meta.dirname, `${release}.tar.gz`), '-C', home]);
    await using source = await startMillrace(storedSite(home, 'source'));
    await using target = await startMillrace(storedSite(home, 'target'));
    const millrace = new InProcessCli(target.bootstrap);
    await using client = await connect({ bootstrap: target.bootstrap });
    const send = async (value: string) => {
      await using producer = client.producer();
      return await producer.send({ topic: 'orders', value });
    };
    assert.equal(await millrace.run('consume orders'), 'a\nb\nc\n');
    assert.match(await millrace.run('group describe billing'), /orders +0 +2 /);
    await assert.rejects(send('refused'), /mirror/);

    await millrace.run(`mirror alter old --from ${source.bootstrap} --source-config /dev/null`);
    await millrace.run('mirror resume old');
    await millrace.run('mirror promote old --quiet-period 0');
    await send('e');
    assert.equal(await millrace.run('consume orders'), 'a\nb\nc\nd\ne\n');
    assert.match(await millrace.run('group describe billing'), /orders +0 +4 /);
  });
}
