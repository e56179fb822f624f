import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { definitionPrefix, mirrorLevel } from '#engine/base/mirror.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { readMetadataRecords } from '../../support/nodes/metadata-records.ts';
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
    // Release 05d2930f stored no level, and let copied configs be changed.
    const storedLevel = async () => {
      const records = await readMetadataRecords(join(home, 'target'));
      const { message } = records.findLast(({ message }) => message.name === `${definitionPrefix}old`)!;
      return JSON.parse(message.value as string).level;
    };
    assert.equal(await storedLevel(), release === '05d2930f' ? undefined : mirrorLevel);
    assert.match(
      await millrace.run('config topic orders --set retention.ms=1', 1),
      /copies retention.ms from its source/,
    );

    await millrace.run(`mirror alter old --from ${source.bootstrap} --source-config /dev/null`);
    assert.equal(await storedLevel(), mirrorLevel);
    await millrace.run('mirror resume old');
    await millrace.run('mirror promote old --quiet-period 0');
    await send('e');
    assert.equal(await millrace.run('consume orders'), 'a\nb\nc\nd\ne\n');
    assert.match(await millrace.run('group describe billing'), /orders +0 +4 /);
  });
}
