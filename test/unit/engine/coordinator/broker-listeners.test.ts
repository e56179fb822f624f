import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { BrokerListeners } from '#engine/coordinator/broker-listeners.ts';
import type { ChosenPorts } from '#engine/coordinator/chosen-ports.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { resolveBroker } from '#engine/metadata/config/resolve.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

test('an added listener that gives other machines full access is warned about', async () => {
  const [port, control, local, open] = await freePorts(4);
  const own = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${control}`;
  const config = parseBrokerConfig(new Map([...builtInProperties(), ['listeners', own]]));
  const ofBroker = new Map([
    ['listeners', `${own},LOCAL://127.0.0.1:${local},OPEN://:${open}`],
    ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOCAL:PLAINTEXT,OPEN:PLAINTEXT'],
  ]);
  const effective = resolveBroker(config, { clusterWide: new Map(), ofBroker });
  const logger = new MemoryLogger();
  const listeners: BrokerListeners = new BrokerListeners({
    node: { config, logger },
    stores: { effective, materials: new Map(), settled: Promise.resolve() },
    reusePort: false,
    homeShards: 1,
    send: (shard, command) => {
      if (command.kind !== 'listen') return;
      for (const { name } of command.listeners) listeners.reported(shard, { kind: 'listening', listener: name });
    },
    broadcast: () => {},
  });
  await listeners.start();
  listeners.close();
  const warnings = logger.lines.filter(({ level }) => level === 'warn');
  assert.deepEqual(
    warnings.map(({ fields }) => fields),
    [{ listener: 'OPEN', host: '' }],
  );
  assert.match(warnings[0].message, /full access/);
});

test('a port that the node holds for a listener does not count as in use', async (t) => {
  const [port, control] = await freePorts(2);
  const holder = createServer().listen(port, '127.0.0.1');
  t.after(() => holder.close());
  await once(holder, 'listening');
  const own = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${control}`;
  const config = parseBrokerConfig(new Map([...builtInProperties(), ['listeners', own]]));
  const effective = resolveBroker(config, { clusterWide: new Map(), ofBroker: new Map() });
  const portsOpenedWith = async (isHeld: boolean): Promise<number[]> => {
    const opened: number[] = [];
    const listeners: BrokerListeners = new BrokerListeners({
      node: { config, logger: new MemoryLogger(), ports: { holds: () => isHeld } as unknown as ChosenPorts },
      stores: { effective, materials: new Map(), settled: Promise.resolve() },
      reusePort: true,
      homeShards: 1,
      send: (shard, command) => {
        if (command.kind !== 'listen') return;
        for (const listener of command.listeners) {
          opened.push(listener.port);
          listeners.reported(shard, { kind: 'listening', listener: listener.name });
        }
      },
      broadcast: () => {},
    });
    await listeners.start().finally(() => listeners.close());
    return opened;
  };
  assert.deepEqual(await portsOpenedWith(true), [port]);
  await assert.rejects(portsOpenedWith(false), /in use/);
});
