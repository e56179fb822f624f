/** A first start and planned operations report no loss or damage, in the alerts' metrics or in the log. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireSandbox } from '../../packaging/shipped/sandbox.ts';
import { lossLines, raisedLossMetrics } from '../../support/nodes/loss-signs.ts';
import { until } from '../../support/nodes/until.ts';
import { Load } from './load.ts';
import { block, Site } from './site.ts';

const toolFlags = '--bootstrap-server host1:9092 --command-config cluster/admin/admin.properties';

function falseAlarms(site: Site, number: number, metrics: string): string[] {
  const signs = [...raisedLossMetrics(metrics), ...lossLines(site.log(number), /\b(unclean|stray)/i)];
  return signs.map((text) => `host${number}: ${text}`);
}

async function reassign(site: Site, replicas: readonly number[]): Promise<void> {
  const partitions = ['single', 'emptied', 'unwritten'].map((topic) => ({ topic, partition: 0, replicas }));
  writeFileSync(join(site.home, 'plan.json'), JSON.stringify({ version: 1, partitions }));
  const tool = `kafka-reassign-partitions.sh ${toolFlags}`;
  await site.run(`${tool} --execute --reassignment-json-file plan.json`);
  await until(async () => /^No partition/.test(await site.run(`${tool} --list`)), 'the reassignment is complete');
}

async function firstStart(site: Site): Promise<void> {
  // The third node leaves again, so no topic may have three replicas.
  const factors = ['default', 'offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'];
  await site.run(
    `millrace init host1 host2 ${factors.map((key) => `--override ${key}.replication.factor=2`).join(' ')}`,
  );
  for (const number of [1, 2]) await site.deploy(number);
  for (const number of [1, 2]) await site.logs(number, /serving on/);
  await site.run(block('getting-started/connect.md', 'app'));
  const partitions = [{ topic: 'emptied', partition: 0, offset: 3 }];
  writeFileSync(join(site.home, 'deletion.json'), JSON.stringify({ version: 1, partitions }));
  await site.admin(`millrace topic create single --partitions 1 --replicas 1 --config min.insync.replicas=1 \\
      --config millrace.accepted.replication.factor=1
    for topic in emptied unwritten; do millrace topic create $topic --partitions 1; done
    for topic in emptied single; do seq 3 | millrace produce $topic; done
    millrace group reset readers --topic emptied --to latest
    kafka-delete-records.sh ${toolFlags} --offset-json-file deletion.json`);
}

async function addThirdNode(site: Site): Promise<void> {
  await site.run('millrace init --add host3');
  await site.deploy(3);
  await site.admin('millrace node add 3');
  await site.passesChecks(3);
}

async function replaceDisk(site: Site, number: number, nodeCount: number): Promise<void> {
  await site.run(`ssh root@host${number} systemctl stop millrace
    ssh root@host${number} mv /var/lib/millrace/data /var/lib/millrace/old`);
  const { length } = site.log(number);
  await site.run(`ssh root@host${number} millrace node bootstrap --systemd --replace`);
  await until(() => site.log(number).includes('serving on', length), `node ${number} serves again`);
  // `status --check` always warns of a quorum of two.
  const isWhole = async (): Promise<boolean> => {
    const status = await site.admin('millrace status');
    return status.match(/:9092 .* (active|standby)$/gm)?.length === nodeCount && /OFFLINE\n.* 0 +0$/m.test(status);
  };
  await until(isWhole, `node ${number} is a voter, and its replicas are in sync`);
}

test('planned operations report no loss or damage', async (t) => {
  if (!requireSandbox(t, 'setpriv', 'curl')) return;
  const site = await Site.make(t, 3);
  const reported = new Set<string>();
  const step = (name: string, running: readonly number[], operate: () => Promise<unknown>) =>
    t.test(name, async () => {
      await operate();
      const found: string[] = [];
      for (const number of running) {
        const metrics = await site.run(`ssh root@host${number} curl -sf --noproxy 127.0.0.1 127.0.0.1:9644/metrics`);
        found.push(...falseAlarms(site, number, metrics).filter((text) => !reported.has(text)));
      }
      for (const text of found) reported.add(text);
      assert.deepEqual(found, []);
    });
  const service = (verb: string) => `--${verb}-with 'ssh root@$NODE_HOST systemctl ${verb} millrace'`;

  await step('a first start', [1, 2], () => firstStart(site));
  const load = new Load(site);
  await load.advances();
  await step('adding a voter', [1, 2, 3], () => addThirdNode(site));
  await step('reassignments to other brokers and replication factors', [1, 2, 3], async () => {
    for (const replicas of [[1], [2], [3, 1]]) await reassign(site, replicas);
  });
  await step('a rolling restart', [1, 2, 3], async () => {
    await site.admin(`millrace node restart --all ${service('stop')} ${service('start')}`);
    await site.passesChecks(3);
  });
  await step('replacing one of three voters', [1, 2, 3], () => replaceDisk(site, 1, 3));
  await step('draining a node', [1, 2, 3], () => site.admin('millrace node drain 3'));
  await step('removing a voter', [1, 2], () => site.admin(`millrace node drain 3 --remove ${service('stop')}`));
  await step('replacing one of two voters', [1, 2], () => replaceDisk(site, 2, 2));
  await load.verify();
  assert.match(await site.admin('millrace scrub --compare-replicas'), /no fork/);
});
