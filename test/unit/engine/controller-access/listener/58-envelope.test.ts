import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ApiHandler } from '#engine/broker/api.ts';
import { type Peer, Request } from '#engine/broker/request.ts';
import { wrapInEnvelope } from '#engine/controller-access/channel/envelope.ts';
import { envelopeHandler } from '#engine/controller-access/listener/58-envelope.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { encodeCreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import { encodeEnvelopeRequest } from '#engine/protocol/generated/envelope-request.js';
import { decodeEnvelopeResponse, type EnvelopeResponse } from '#engine/protocol/generated/envelope-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Authorizer } from '#engine/security/authorizer.ts';
import { ownIdentity } from '#engine/security/identity.ts';

const inner = {
  apiKey: apiKey.CreateTopics,
  version: 7,
  clientId: 'admin',
  identity: { principal: { type: 'User', name: 'alice', fromToken: true }, host: '10.1.2.3' },
  body: Uint8Array.of(1, 2, 3),
};

class Fixture {
  readonly served: Request[] = [];
  readonly failed: unknown[] = [];
  aborted: string | undefined;
  readonly controller = { isActive: false };
  /** The handler of the inner request. */
  serve: (request: Request, resume: () => void) => boolean = () => true;
  response: Promise<EnvelopeResponse>;
  readonly #handler: ApiHandler;
  #respond!: (response: EnvelopeResponse) => void;

  constructor() {
    const start = (request: Request, resume: () => void): boolean => {
      this.served.push(request);
      return this.serve(request, resume);
    };
    const row = (key: number): ApiHandler => ({ api: apiRow(key)!, overlaps: false, start });
    const rows = [row(apiKey.CreateTopics), row(apiKey.BrokerHeartbeat)];
    this.#handler = envelopeHandler(apiRow(apiKey.Envelope)!, {
      responses: { fail: (_request, error) => void this.failed.push(error) },
      services: { controller: this.controller },
      handlerOf: (key) => rows.find(({ api }) => api.key === key),
    });
    this.response = new Promise((resolve) => {
      this.#respond = resolve;
    });
  }

  start(body: Uint8Array, authorizer?: Authorizer): this {
    const respond = (parts: readonly Uint8Array[]): void => {
      const bytes = Buffer.concat(parts);
      assert.equal(bytes.readInt32BE(0), bytes.length - 4);
      assert.equal(bytes.readInt32BE(4), 77);
      this.#respond(decodeEnvelopeResponse(new Reader(bytes, 9), 0));
    };
    const exchange = {
      bytes: body,
      chunk: -1,
      start: 0,
      end: body.length,
      receivedAtMs: 5,
      overlapsKey: apiKey.Envelope,
      isFromReplica: false,
      supportsSendfile: false,
      isGone: false,
      respond,
      abort: (reason: string) => {
        this.aborted = reason;
      },
      releaseRequest() {},
    };
    const peer: Peer = {
      id: 0,
      identity: { ...ownIdentity, listenerName: 'CONTROLLER' },
      isAuthenticated: true,
      ...(authorizer && { authorizer }),
      clientSoftwareName: 'x',
      clientSoftwareVersion: 'y',
      onClose: undefined,
    };
    this.#handler.start(new Request(exchange, peer, apiRow(apiKey.Envelope)!, 0, 77, null, 0), () => {});
    return this;
  }
}

/** The body of an Envelope whose parts are as given. */
function envelope(parts: { requestData?: Uint8Array; requestPrincipal?: Uint8Array | null; address?: Uint8Array }) {
  const writer = new Writer();
  const principal = Buffer.concat([Buffer.from([0, 0, 5]), Buffer.from('User'), Buffer.from([2, 65, 0, 0])]);
  const { requestData = new Uint8Array(0), requestPrincipal = principal, address = Uint8Array.of(1, 2, 3, 4) } = parts;
  encodeEnvelopeRequest(writer, { requestData, requestPrincipal, clientHostAddress: address }, 0);
  return writer.toBytes();
}

async function codeOf(body: Uint8Array): Promise<number> {
  const fixture = new Fixture().start(body);
  const response = await fixture.response;
  assert.deepEqual([fixture.served, response.responseData, fixture.failed], [[], null, []]);
  return response.errorCode;
}

const responseTo = (request: Request, code: number): void => {
  request.respondEncoded((writer) => {
    encodeCreateTopicsResponse(writer, { topics: [{ name: 't', errorCode: code }] }, request.version);
  });
};

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('Envelope on the controller', () => {
  it('serves the request on behalf of the client, and embeds the response with its header', async () => {
    const fixture = new Fixture();
    fixture.serve = (request) => {
      responseTo(request, 36);
      return true;
    };
    const { errorCode: code, responseData } = await fixture.start(wrapInEnvelope(inner)).response;
    const [request] = fixture.served;
    assert.deepEqual(
      [request?.version, request?.clientId, request?.identity],
      [7, 'admin', { ...inner.identity, listenerName: 'CONTROLLER', protocol: 'PLAINTEXT' }],
    );
    const { bytes, end } = request!.exchange;
    assert.deepEqual([...bytes.subarray(request!.bodyStart, end)], [1, 2, 3]);
    const expected = new Writer();
    encodeCreateTopicsResponse(expected, { topics: [{ name: 't', errorCode: 36 }] }, 7);
    assert.equal(code, 0);
    assert.deepEqual([...responseData!], [0, 0, 0, 0, 0, ...expected.toBytes()]);
  });

  it('omits a client ID that became too long for a header when it was decoded', async () => {
    const fixture = new Fixture();
    fixture.serve = (request) => {
      responseTo(request, 0);
      return true;
    };
    await fixture.start(wrapInEnvelope({ ...inner, clientId: '\ufffd'.repeat(12_000) })).response;
    assert.deepEqual(
      fixture.served.map(({ clientId }) => clientId),
      [null],
    );
  });

  it('restarts the request once its codec has loaded', async () => {
    const fixture = new Fixture();
    fixture.serve = (request, resume) => {
      if (fixture.served.length === 1) {
        queueMicrotask(resume);
        return false;
      }
      responseTo(request, 0);
      return true;
    };
    assert.equal((await fixture.start(wrapInEnvelope(inner)).response).errorCode, 0);
    assert.equal(fixture.served.length, 2);
  });

  it('NOT_CONTROLLER anywhere in the response becomes the error of the Envelope', async () => {
    const fixture = new Fixture();
    fixture.serve = (request) => {
      responseTo(request, errorCode.NOT_CONTROLLER);
      return true;
    };
    const response = await fixture.start(wrapInEnvelope(inner)).response;
    assert.deepEqual([response.errorCode, response.responseData], [errorCode.NOT_CONTROLLER, null]);
  });

  it('does not scan the response for NOT_CONTROLLER while the controller is active', async () => {
    const fixture = new Fixture();
    fixture.controller.isActive = true;
    fixture.serve = (request) => {
      responseTo(request, errorCode.NOT_CONTROLLER);
      return true;
    };
    assert.equal((await fixture.start(wrapInEnvelope(inner)).response).errorCode, 0);
  });

  it('a malformed request gets an error, and the connection of the broker stays open', async () => {
    const fixture = new Fixture();
    fixture.serve = (request) => {
      request.exchange.abort('malformed');
      return true;
    };
    assert.equal((await fixture.start(wrapInEnvelope(inner)).response).errorCode, errorCode.INVALID_REQUEST);
    assert.equal(fixture.aborted, undefined);
  });

  it('an internal failure is passed to the failure handler', async () => {
    const fixture = new Fixture();
    const error = new Error('ours');
    fixture.serve = () => {
      throw error;
    };
    fixture.start(wrapInEnvelope(inner));
    assert.deepEqual(fixture.failed, [error]);
  });

  it('rejects a sender without the ClusterAction permission', async () => {
    const allows = (operation: string): boolean => operation !== 'ClusterAction';
    const authorizer = { accessOf: () => ({ allows }) } as unknown as Authorizer;
    const { response, served } = new Fixture().start(wrapInEnvelope(inner), authorizer);
    assert.deepEqual([(await response).errorCode, served], [errorCode.CLUSTER_AUTHORIZATION_FAILED, []]);
  });

  it("rejects an invalid envelope with Kafka's error codes", async () => {
    const { INVALID_REQUEST, PRINCIPAL_DESERIALIZATION_FAILURE, UNSUPPORTED_VERSION } = errorCode;
    assert.equal(await codeOf(envelope({ requestPrincipal: null })), PRINCIPAL_DESERIALIZATION_FAILURE);
    assert.equal(await codeOf(envelope({ requestPrincipal: Uint8Array.of(0) })), PRINCIPAL_DESERIALIZATION_FAILURE);
    const newer = Uint8Array.of(0, 1, 2, 65, 2, 65, 0, 0);
    assert.equal(await codeOf(envelope({ requestPrincipal: newer })), PRINCIPAL_DESERIALIZATION_FAILURE);
    assert.equal(await codeOf(envelope({ address: Uint8Array.of(1, 2, 3) })), INVALID_REQUEST);
    assert.equal(await codeOf(envelope({})), INVALID_REQUEST);
    assert.equal(await codeOf(wrapInEnvelope({ ...inner, version: 99 })), UNSUPPORTED_VERSION);
    assert.equal(
      await codeOf(wrapInEnvelope({ ...inner, apiKey: apiKey.BrokerHeartbeat, version: 1 })),
      INVALID_REQUEST,
    );
    assert.equal(await codeOf(wrapInEnvelope({ ...inner, apiKey: apiKey.DeleteTopics, version: 6 })), INVALID_REQUEST);
    const nested = wrapInEnvelope({ ...inner, apiKey: apiKey.Envelope, version: 0, body: wrapInEnvelope(inner) });
    assert.equal(await codeOf(nested), INVALID_REQUEST);
  });
});
