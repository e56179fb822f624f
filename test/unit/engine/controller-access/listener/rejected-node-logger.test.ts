import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '#engine/broker/request.ts';
import { rejectedNodeLogger } from '#engine/controller-access/listener/rejected-node-logger.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { userAt } from '../../../../support/samples/random-acls.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

test('each node missing from super.users is logged once', () => {
  const logger = new MemoryLogger();
  const refused = rejectedNodeLogger(logger);
  const request = (key: number, user: string) => ({ api: apiRow(key), identity: userAt(user, '10.0.0.2') }) as Request;
  for (const user of ['node2', 'node3', 'node2']) refused(request(apiKey.Vote, user));
  refused(request(apiKey.DescribeQuorum, 'client'));
  assert.deepEqual(
    logger.lines.map(({ message }) => message),
    ['node2', 'node3'].map((user) => `a node was denied access: super.users does not include User:${user}`),
  );
});
