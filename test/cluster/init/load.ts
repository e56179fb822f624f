/** An application that produces consecutive numbers with the settings of `millrace app add`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StartedProgram } from '../../packaging/shipped/started-program.ts';
import type { Site } from './site.ts';

const program = `import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka } from 'kafkajs';
const settings = JSON.parse(readFileSync('shop/kafkajs.json', 'utf8'));
const retry = { retries: 1000, maxRetryTime: 500 };
const producer = new Kafka({ ...settings, logLevel: 0, connectionTimeout: 30000, retry }).producer({ retry });
await producer.connect();
for (let number = 0; ; number++) {
  await producer.send({ topic: 'orders', messages: [{ value: 'load ' + number }] });
  console.log('acknowledged', number);
  await sleep(50);
}`;

export class Load {
  private readonly site: Site;
  private readonly producer: StartedProgram;

  constructor(site: Site) {
    this.site = site;
    writeFileSync(join(site.home, 'load.mjs'), program);
    this.producer = site.begin(`exec '${process.execPath}' load.mjs`);
  }

  /** Waits for enough further acknowledgements to cover every partition. */
  async advances(): Promise<void> {
    const wanted = this.count + 20;
    await this.producer.until(() => this.count >= wanted, 'more records are acknowledged');
  }

  /** Stops producing, and checks that the cluster has every acknowledged record. */
  async verify(): Promise<void> {
    await this.advances();
    await this.producer.stop();
    const stored = new Set((await this.site.admin('millrace consume orders')).split('\n'));
    const acknowledged = Array.from({ length: this.count }, (_, number) => `load ${number}`);
    assert.deepEqual(
      acknowledged.filter((value) => !stored.has(value)),
      [],
    );
  }

  private get count(): number {
    return this.producer.printed.match(/^acknowledged /gm)?.length ?? 0;
  }
}
