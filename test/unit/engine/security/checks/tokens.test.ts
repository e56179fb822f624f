import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { freeAccess } from '#engine/security/access.ts';
import type { CheckContext } from '#engine/security/checks/check.ts';
import { checkCreateToken } from '#engine/security/checks/tokens.ts';
import { userPrincipal } from '#engine/security/sasl/exchange.ts';

test('a delegation token for another user needs CreateTokens on that user', () => {
  const allows = (...asked: string[]): boolean => asked.join(' ') === 'CreateTokens User User:bob';
  const context = { access: { ...freeAccess, isFree: false, allows }, principal: userPrincipal('alice') };
  const errorFor = (ownerPrincipalName: string | null) => {
    const request = {
      ownerPrincipalType: 'User',
      ownerPrincipalName,
      renewers: [],
      maxLifetimeMs: -1n,
      unknownTaggedFields: [],
    };
    const checked = checkCreateToken(request, context as unknown as CheckContext);
    return 'errorCode' in checked ? checked.errorCode : errorCode.NONE;
  };
  const { NONE, DELEGATION_TOKEN_AUTHORIZATION_FAILED } = errorCode;
  assert.deepEqual([null, 'alice', 'bob', 'admin'].map(errorFor), [
    NONE,
    NONE,
    NONE,
    DELEGATION_TOKEN_AUTHORIZATION_FAILED,
  ]);
});
