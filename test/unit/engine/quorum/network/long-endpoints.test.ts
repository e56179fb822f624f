/** Voter endpoints are stored in records, and a record that cannot be encoded would fail the metadata log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeAddRaftVoterRequest } from '#engine/protocol/generated/add-raft-voter-request.js';
import { decodeAddRaftVoterResponse } from '#engine/protocol/generated/add-raft-voter-response.js';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { type RaftServices, serveUpdateVoter } from '#engine/quorum/network/raft-server.ts';
import { changeVotersApi } from '#engine/quorum/network/voter-changes.ts';

const directoryId = 'DirectoryIdOfVoter001A';
/** Invalid UTF-8 bytes after decoding, which take three bytes each. */
const grown = '\ufffd'.repeat(12_000);
const placeholder = 'A'.repeat(12_000);

test('UpdateRaftVoter with a host too long for a record is rejected before anything is written', () => {
  const raft = {
    local: { id: 1, directoryId },
    leaderId: () => -1,
    epoch: () => 1,
    receive: () => assert.fail('it came to the log'),
  };
  const services: RaftServices = { clusterId: 'c', raft, endpointsOf: () => [], learn: () => {} };
  const codes: unknown[] = [];
  const request = {
    clusterId: 'c',
    currentLeaderEpoch: 1,
    voterId: 1,
    voterDirectoryId: directoryId,
    listeners: [{ name: 'CONTROLLER', host: grown, port: 1, unknownTaggedFields: [] }],
    kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1, unknownTaggedFields: [] },
    unknownTaggedFields: [],
  };
  serveUpdateVoter(services, request, { version: 0, listenerName: 'CONTROLLER' }, ({ errorCode: code }) =>
    codes.push(code),
  );
  assert.deepEqual(codes, [errorCode.INVALID_REQUEST]);
});

test('AddRaftVoter with a listener name too long for a record is rejected before anything is written', async () => {
  const listeners = [
    { name: 'CONTROLLER', host: 'h', port: 1 },
    { name: placeholder, host: 'h', port: 1 },
  ];
  const writer = new Writer();
  const request = { clusterId: 'c', timeoutMs: 1, voterId: 2, voterDirectoryId: directoryId, listeners };
  encodeAddRaftVoterRequest(writer, request, 0);
  const body = Buffer.from(writer.toBytes());
  const at = body.indexOf(placeholder);
  body.fill(0xff, at, at + placeholder.length);
  const services = {
    clusterId: 'c',
    listenerName: 'CONTROLLER',
    raft: { role: 'leader', voters: [], kraftVersion: 1, receive: () => assert.fail('it came to the log') },
    kraftVersionsAt: () => Promise.resolve({ min: 0, max: 1 }),
  };
  const response = await changeVotersApi(services, apiKey.AddRaftVoter, 0, body);
  assert.equal(decodeAddRaftVoterResponse(new Reader(response!), 0).errorCode, errorCode.INVALID_REQUEST);
});
