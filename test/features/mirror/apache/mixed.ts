/** Clusters that must reject a mirror, because one of their nodes does not support mirroring. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { connect } from '#client/client.ts';
import { startBroker } from '#features/embed/index.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { InProcessCli } from '../../../support/clients/in-process-cli.ts';
import { type Member, TestCluster } from '../../../support/nodes/cluster.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';

const launchers = new Map<string, string>();

/** The launcher of an earlier commit; null if the test is skipped. */
export function earlierRelease(t: TestContext, commit: string): string | null {
  if (launchers.has(commit)) return launchers.get(commit)!;
  const home = makeTempDir();
  const archive = join(home, 'source.tar');
  if (spawnSync('git', ['archive', '-o', archive, commit], { cwd: repositoryRoot }).status !== 0) {
    skipForWant(t, `release ${commit}, which needs the full git history,`);
    return null;
  }
  execFileSync('tar', ['xf', archive], { cwd: home });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(home, 'node_modules'));
  launchers.set(commit, join(home, 'bin/millrace.js'));
  return launchers.get(commit)!;
}

export async function refusesMirror(t: TestContext, members: readonly Member[], reason: RegExp): Promise<void> {
  await using source = await startBroker({ topics: ['orders'] });
  const cluster = await TestCluster.start(members, t);
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  const brokerCount = members.filter(({ roles }) => roles !== 'controller').length;
  await until(async () => (await client.admin.nodes()).length === brokerCount);
  await cluster.informed();
  const millrace = new InProcessCli(cluster.bootstrap());
  assert.match(await millrace.run(`mirror create all --from ${source.address} --topics orders`, 1), reason);
  assert.equal(await client.admin.findTopic('orders'), null);
}
