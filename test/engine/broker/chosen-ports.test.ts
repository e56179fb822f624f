/** The OS chooses the ports of listeners with port 0, and the node advertises them to clients and other nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { metadata } from '../../support/clients/calls.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';

const anyPort = {
  listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
  'advertised.listeners': 'PLAINTEXT://127.0.0.1:0',
  'controller.quorum.bootstrap.servers': '127.0.0.1:0',
  'millrace.metrics.listener': 'http://127.0.0.1:0',
};

/** The port in the last line that matches. */
function portIn(node: Millrace, pattern: RegExp): number {
  const found = node.lines.map((line) => pattern.exec(line)).findLast((match) => match !== null);
  return Number(found?.[1]);
}

const servedPort = (node: Millrace): number => portIn(node, /serving on PLAINTEXT:\/\/127\.0\.0\.1:(\d+)/);

for (const [quorum, properties] of Object.entries({
  'voters in the log': anyPort,
  'configured voters': { ...anyPort, 'controller.quorum.voters': '1@127.0.0.1:0' },
})) {
  test(`with port 0 every thread serves the advertised port, even after a restart (${quorum})`, async (t) => {
    const node = await startMillrace({ properties }, t);
    for (const expected of [0, 1]) {
      const port = servedPort(node);
      assert.ok(port > 0 && port !== portIn(node, /CONTROLLER:\/\/127\.0\.0\.1:(\d+)/));
      const { brokers } = await metadata(port);
      assert.deepEqual(
        brokers.map((broker) => [broker.host, broker.port]),
        [['127.0.0.1', port]],
      );
      const client = await connect({ bootstrap: `127.0.0.1:${port}` });
      if (expected === 0) await client.admin.createTopic({ name: 'kept', partitions: 2 });
      {
        await using producer = client.producer();
        assert.equal((await producer.send({ topic: 'kept', partition: 1, value: 'x' })).offset, expected);
      }
      await client.close();
      if (expected > 0) return;
      await node.stop();
      await node.restart();
    }
  });
}
