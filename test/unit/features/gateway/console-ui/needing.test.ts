import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withPermissionHint } from '#features/gateway/console-ui/pages/access/with-permission-hint.ts';
import { Rejection } from '#features/gateway/console-ui/rejection.ts';

test('an authorization error names the missing permission, and other errors keep their message', async () => {
  const refused = (code: number) =>
    withPermissionHint('Alter', Promise.reject(new Rejection(code, 'the broker’s text')));
  await assert.rejects(refused(40301), {
    message: /^You are not authorized: this needs Alter on the cluster/,
  });
  await assert.rejects(refused(40002), { message: 'the broker’s text' });
  assert.equal(await withPermissionHint('Alter', Promise.resolve('done')), 'done');
});
