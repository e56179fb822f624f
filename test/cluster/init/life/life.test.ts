/**
 * Three nodes from `millrace init` go through every operation in a random order, while applications with only the rights
 * of `app add` keep working. `MILLRACE_SEED=7 node --test FILE` repeats an order.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { Deployment } from './deployment.ts';
import { Invariants } from './invariants.ts';
import { shuffledOperations } from './operations.ts';

for (const seed of freshSeeds(1)) {
  test(`a cluster from init stays right through all operations, with seed ${seed}`, async (t) => {
    const deployment = await Deployment.start(t, seed);
    const { cluster, failure } = deployment;
    const invariants = new Invariants(deployment);
    const step = (name: string, work: () => Promise<unknown>): Promise<unknown> => {
      t.diagnostic(`${new Date().toISOString()} ${name}`);
      return Promise.race([failure, work()]);
    };
    try {
      await step('check', () => invariants.check());
      for (const operation of shuffledOperations(deployment)) {
        await step(operation.name, () => operation(deployment));
        await step('check', () => invariants.check());
      }
      await step('stop', () => deployment.stopApps());
      assert.match((await cluster.millrace('scrub --compare-replicas')).stdout, /no fork/);
      // The runner counts only the CPU time of processes whose parents have waited for them.
      await Promise.all(deployment.hosts.map((host) => cluster.service(host, 'KILL')));
    } catch (error) {
      for (const host of cluster.usedHosts) t.diagnostic(`${host}:\n${cluster.log(host).slice(-3000)}`);
      await deployment.stopApps();
      throw error;
    } finally {
      // MILLRACE_KEEP_DATA=1 keeps these files.
      for (const host of cluster.usedHosts) writeFileSync(`hosts/${host}/node.log`, cluster.log(host));
    }
  });
}
