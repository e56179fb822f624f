import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needing } from '../../../console/pages/access/needing.ts';
import { Rejection } from '../../../console/rejection.ts';

test('an authorization error names the missing permission, and other errors keep their message', async () => {
  const refused = (code: number) => needing('Alter', Promise.reject(new Rejection(code, 'the broker’s text')));
  await assert.rejects(refused(40301), {
    message: /^You are not authorized: this needs Alter on the cluster/,
  });
  await assert.rejects(refused(40002), { message: 'the broker’s text' });
  assert.equal(await needing('Alter', Promise.resolve('done')), 'done');
});
