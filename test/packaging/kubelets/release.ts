/** A release of the chart in a namespace of its own, with a producer, as its operator sees it. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { program as helm } from '#tools/helm.ts';
import { eventually } from '../../support/nodes/until.ts';
import type { StartedProgram } from '../shipped/started-program.ts';
import type { Host } from './host.ts';
import type { LoadReport } from './load.ts';

interface Pod {
  readonly metadata: { readonly uid: string; readonly creationTimestamp: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
}

/** Longer than the grace period, so that a pod that waits too long fails an assertion instead. */
export const timeout = '--timeout=600s';

export class Release {
  private readonly control: Host;
  private readonly namespace: string;
  private readonly acknowledged: number[] = [];
  private load: StartedProgram | undefined;
  private reportCount = 0;

  constructor(control: Host, namespace: string) {
    this.control = control;
    this.namespace = namespace;
  }

  kubectl(...words: readonly string[]): Promise<string> {
    return this.control.run('kubectl', `--namespace=${this.namespace}`, ...words);
  }

  helm(...words: readonly string[]): Promise<string> {
    return this.control.run(helm, `--namespace=${this.namespace}`, ...words);
  }

  /** Installs or upgrades the release, and does not wait for its pods. */
  async apply(chart: string, values: object): Promise<void> {
    const all = { brokers: { resources: { requests: { cpu: '500m' } } }, ...values };
    const file = this.control.write(`${this.namespace}.json`, all);
    await this.helm('upgrade', '--install', '--create-namespace', 'millrace', chart, `--values=${file}`);
  }

  async pods(): Promise<Pod[]> {
    return JSON.parse(await this.kubectl('get', 'pods', '--output=json')).items;
  }

  /** Waits until the pod is being deleted, or has been replaced. */
  async untilDeleted({ metadata: { uid } }: Pod): Promise<void> {
    const isKept = ({ metadata }: Pod) => metadata.uid === uid && metadata.deletionTimestamp === undefined;
    await eventually(async () => !(await this.pods()).some(isKept) || sleep(500, false), 'the pod is deleted');
  }

  /** Waits until three pods are up to date and ready, and none is being deleted. */
  async settle(): Promise<void> {
    await eventually(async () => {
      await this.kubectl('rollout', 'status', 'statefulset/millrace', timeout);
      await this.kubectl('wait', '--for=condition=Ready', 'pods', '--all', timeout);
      const pods = await this.pods();
      return pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined).length === 3;
    }, 'three pods are ready');
  }

  sh(id: number, script: string): Promise<string> {
    return this.kubectl('exec', `millrace-${id}`, '--', 'sh', '-ec', script);
  }

  /** Resolves once the log so far has arrived. The program ends with the pod. */
  async followLog(id: number): Promise<StartedProgram> {
    const log = this.control.start('kubectl', `--namespace=${this.namespace}`, 'logs', '--follow', `millrace-${id}`);
    await log.prints(/Kafka Server started/);
    return log;
  }

  /** The events and the ends of the logs, for the message of a failed test. */
  async describe(): Promise<string> {
    const logs = ['logs', '--selector=app.kubernetes.io/name', '--prefix', '--tail=40', '--ignore-errors'];
    return `${await this.kubectl('events')}${await this.kubectl(...logs)}`;
  }

  async startLoad(t: TestContext): Promise<void> {
    await this.sh(0, 'millrace topic create orders --partitions 6');
    this.load = this.control.start(process.execPath, join(import.meta.dirname, 'load.ts'), this.namespace);
    t.after(() => this.load?.stop('SIGKILL'));
    await this.load.prints(/^producing$/m);
  }

  /** Asserts that all records since the last check were acknowledged, and that two brokers always served. */
  async checkLoad(t: TestContext): Promise<void> {
    const { acknowledged, failures, fewestBrokers, longestWaitMs } = await this.report('settled');
    t.diagnostic(`${acknowledged.length} records, of which the slowest waited ${longestWaitMs} ms`);
    assert.deepEqual([...new Set(failures)], []);
    assert.ok(acknowledged.length > 0);
    assert.equal(fewestBrokers, 2, 'the fewest brokers that served at once');
  }

  /** Records that are still waiting may or may not have been written. */
  async stopLoad(): Promise<void> {
    await this.report('last');
    await this.load!.stop('SIGKILL');
  }

  /** Asserts that the topic has every acknowledged record, and none twice. Returns their count. */
  async checkRecords(): Promise<number> {
    const lines = (await this.sh(0, 'millrace consume orders')).split('\n').filter((line) => /^\d+$/.test(line));
    const found = new Set(lines.map(Number));
    assert.equal(found.size, lines.length, 'no record is duplicated');
    assert.ok(this.acknowledged.length > 0);
    assert.deepEqual(
      this.acknowledged.filter((number) => !found.has(number)),
      [],
    );
    return this.acknowledged.length;
  }

  private async report(kind: 'settled' | 'last'): Promise<LoadReport> {
    const name = `${kind}-${++this.reportCount}`;
    this.load!.child.stdin!.write(`${name}\n`);
    const report: LoadReport = JSON.parse((await this.load!.prints(new RegExp(`^${name} (.*)\\n`, 'm')))[1]);
    for (const number of report.acknowledged) this.acknowledged.push(number);
    return report;
  }
}
