/**
 * Stores both sides of a mirror: `node test/golden/stored-mirror/write.ts COMMIT CHECKOUT`, where CHECKOUT is a work tree
 * of that commit after `npm ci`. The mirror is paused, because the source's port will belong to someone else later.
 */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { storedSite } from './site.ts';

const [commit, checkout] = process.argv.slice(2);
const home = makeTempDir('millrace-stored-');
const program = join(resolve(checkout), 'bin/millrace.js');
await using source = await startMillrace({ ...storedSite(home, 'source'), program });
await using target = await startMillrace({ ...storedSite(home, 'target'), program });
const run = ({ bootstrap }: typeof source, line: string, input = '') =>
  execFileSync(process.execPath, [program, ...line.split(' '), '-s', bootstrap], { input, encoding: 'utf8' });

run(source, 'topic create orders --partitions 1');
run(source, 'produce orders', 'a\nb\nc\n');
run(source, 'group reset billing --topic orders --to 2');
run(target, `mirror create old --from ${source.bootstrap} --topics orders --refresh-interval 200ms`);
await until(() => run(target, 'consume orders') === 'a\nb\nc\n' && run(target, 'group list').includes('billing'));
await until(() => /orders +0 +2 /.test(run(target, 'group describe billing')));
run(target, 'mirror pause old');
await target.kill();
run(source, 'produce orders', 'd\n');
run(source, 'group reset billing --topic orders --to 4');
await source.stop();
execFileSync('tar', ['-czSf', join(import.meta.dirname, `${commit}.tar.gz`), '-C', home, 'source', 'target']);
removeTempDir(home);
