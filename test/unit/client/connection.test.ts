import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { connect } from '#client/client.ts';
import { ClientConnection } from '#client/connection.ts';
import { NoResponse } from '#client/errors.ts';
import { defaultSettings } from '#client/settings.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { respondToFrame, type Script, ScriptedBroker } from '../../support/clients/scripted-broker.ts';
import { freePort } from '../../support/nodes/free-port.ts';

function open({ port }: { readonly port: number }, settings = {}): Promise<ClientConnection> {
  return ClientConnection.open({ host: '127.0.0.1', port }, { ...defaultSettings, ...settings });
}

function failsWith(reason: NoResponse['reason'], text: RegExp) {
  return (error: unknown): true => {
    assert.ok(error instanceof NoResponse, String(error));
    assert.equal(error.reason, reason);
    assert.match(error.message, text);
    return true;
  };
}

/** Never responds automatically. */
const silent: Script = () => null;

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('Connection', () => {
  it('gives each request its own response when many are sent at once', async () => {
    const script: Script = ({ message }) => ({ errorCode: 0, groups: [{ groupId: JSON.stringify(message) }] });
    await using broker = await ScriptedBroker.listen(script);
    await using connection = await open(broker);
    const ids = Array.from({ length: 50 }, (_, index) => `group-${index}`);
    const responses = await Promise.all(ids.map((id) => connection.call(apiKey.ListGroups, 4, { statesFilter: [id] })));
    for (const [index, { groups }] of responses.entries())
      assert.match(groups[0]!.groupId, new RegExp(`"${ids[index]}"`));
  });

  it('does not mix up responses of any size when it reuses its buffer', async () => {
    const script: Script = ({ message }) => ({
      errorCode: 0,
      authBytes: (message as { authBytes: Uint8Array }).authBytes,
    });
    await using broker = await ScriptedBroker.listen(script);
    await using connection = await open(broker, { reusesMemory: true });
    const echo = async (size: number): Promise<void> => {
      const authBytes = randomBytes(size);
      assert.ok(authBytes.equals((await connection.call(apiKey.SaslAuthenticate, 2, { authBytes })).authBytes));
    };
    const sizes = [10, 900_000, 70_000, 10, 2_000_000, 20, 30];
    for (const size of sizes) await echo(size);
    await Promise.all(sizes.map(echo));
  });

  it('rejects every request in progress when the broker closes the connection in the middle of a response', async () => {
    const script: Script = async ({ key, version, correlationId, socket }) => {
      const frame = await respondToFrame(key, version, correlationId, { groups: [{ groupId: 'g' }] });
      socket.end(frame.subarray(0, frame.length - 3));
      return null;
    };
    await using broker = await ScriptedBroker.listen(script);
    const connection = await open(broker);
    const calls = [connection.call(apiKey.ListGroups, 4, {}), connection.call(apiKey.ListGroups, 4, {})];
    for (const call of calls) await assert.rejects(call, failsWith('disconnected', /closed the connection/));
    await connection.closed;
    await assert.rejects(connection.call(apiKey.ListGroups, 4, {}), failsWith('disconnected', /closed/));
  });

  it('closes the connection on an unsolicited response', async () => {
    const script: Script = async ({ key, version, correlationId, socket }) => {
      socket.write(await respondToFrame(key, version, correlationId + 7, {}));
      return null;
    };
    await using broker = await ScriptedBroker.listen(script);
    const connection = await open(broker);
    const call = connection.call(apiKey.ListGroups, 4, {});
    await assert.rejects(call, failsWith('malformed', /response to request 7, but 0 was expected/));
  });

  it('closes the connection on an oversized response, before receiving its body', async () => {
    const script: Script = ({ socket }) => {
      socket.write(Buffer.from([0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0]));
      return null;
    };
    await using broker = await ScriptedBroker.listen(script);
    const connection = await open(broker, { maxResponseBytes: 1000 });
    const call = connection.call(apiKey.ListGroups, 4, {});
    await assert.rejects(call, failsWith('malformed', /more than 1000 bytes/));
  });

  it('rejects an undecodable response and continues with the next', async () => {
    let count = 0;
    const script: Script = ({ correlationId, socket }) => {
      if (count++ > 0) return { groups: [] };
      const frame = Buffer.from([0, 0, 0, 7, 0, 0, 0, 0, 0, 1, 1]);
      frame.writeInt32BE(correlationId, 4);
      socket.write(frame);
      return null;
    };
    await using broker = await ScriptedBroker.listen(script);
    await using connection = await open(broker);
    await assert.rejects(connection.call(apiKey.ListGroups, 4, {}), failsWith('malformed', /ListGroups, version 4/));
    assert.deepEqual((await connection.call(apiKey.ListGroups, 4, {})).groups, []);
  });

  it('times out a request, and names it in the error', async () => {
    await using broker = await ScriptedBroker.listen(silent);
    const connection = await open(broker);
    const call = connection.call(apiKey.ListGroups, 4, {}, 20);
    await assert.rejects(call, failsWith('timeout', /did not respond to ListGroups in 20 ms/));
    assert.equal(connection.isClosed, true);
  });

  it('names an address that refuses connections', async () => {
    const port = await freePort();
    await assert.rejects(open({ port }), failsWith('unreachable', new RegExp(`127.0.0.1:${port}.*ECONNREFUSED`)));
  });

  it('says so if no bootstrap server can be reached', async () => {
    const bootstrap = `127.0.0.1:${await freePort()},127.0.0.1:${await freePort()}`;
    const text = /ECONNREFUSED \(none of the 2 bootstrap servers responds\)$/;
    await assert.rejects(connect({ bootstrap }), failsWith('unreachable', text));
  });
});
