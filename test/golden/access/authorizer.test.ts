/** Compares our authorizer with Apache Kafka's, on random sets of ACLs. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { contentOf, type StandardAcl } from '#engine/metadata/acls.ts';
import { type AclOperation, type AclResource, aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import { Authorizer } from '#engine/security/authorizer.ts';
import { requireApacheKafka, runTool } from '../../support/apache/apache-kafka.ts';
import { type AccessRequest, randomAcl, randomRequest, userAt } from '../../support/samples/random-acls.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../../support/samples/seeds.ts';

const sets = scaled(10_000);
const seed = freshSeed;

interface Case {
  readonly everyone: boolean;
  readonly rules: readonly StandardAcl[];
  readonly requests: readonly AccessRequest[];
}

function randomCase(random: SeededRandom): Case {
  return {
    everyone: random.oneIn(2),
    rules: distinct(Array.from({ length: random.below(9) }, (_, index) => randomAcl(random, String(index)))),
    requests: Array.from({ length: 8 }, () => randomRequest(random)),
  };
}

/** Apache Kafka's authorizer refuses an ACL that it already has. */
function distinct(rules: readonly StandardAcl[]): StandardAcl[] {
  return [...new Map(rules.map((rule) => [contentOf(rule), rule])).values()];
}

function lineOf({ everyone, rules, requests }: Case): string {
  const ruleTexts = rules.map(({ id: _id, ...rule }) => Object.values(rule).join(' '));
  const requestTexts = requests.map((request) =>
    Object.values(request)
      .filter((value) => value !== null)
      .join(' '),
  );
  return `${everyone ? 1 : 0}|${ruleTexts.join(';')}|${requestTexts.join(';')}`;
}

const operationNames = new Map(Object.entries(aclOperation).map(([name, code]) => [code, name as AclOperation]));
const resourceNames = new Map(Object.entries(aclResource).map(([name, code]) => [code, name as AclResource]));

function ours({ everyone, rules, requests }: Case): string {
  const authorizer = new Authorizer({ superUsers: new Set(['User:root']), allowsIfNoAclFound: everyone });
  authorizer.apply({ all: true, set: rules, removed: [] });
  return requests
    .map(({ user, host, operation: code, resourceType, name }) => {
      const operation = operationNames.get(code as never)!;
      const resource = resourceNames.get(resourceType as never)!;
      const access = authorizer.accessOf(userAt(user, host));
      const isAllowed =
        name === null ? access.allowsSome(operation, resource) : access.allows(operation, resource, name);
      return isAllowed ? 1 : 0;
    })
    .join('');
}

test(`the authorizer decides like Apache Kafka's on ${sets} random sets of ACLs (seed ${seed})`, async (t) => {
  if (!requireApacheKafka(t)) return;
  const random = new SeededRandom(seed);
  const cases = Array.from({ length: sets }, () => randomCase(random));
  const lines = cases.map(lineOf);
  const { code, stdout, stderr } = await runTool(join(import.meta.dirname, 'AccessOracle.java'), [], {
    input: `${lines.join('\n')}\n`,
  });
  assert.equal(code, 0, stderr.slice(-4000));
  const responses = stdout.split('\n').filter((line) => /^[01]+$/.test(line));
  assert.equal(responses.length, sets);
  const differing = cases.flatMap((each, index) => {
    const own = ours(each);
    return own === responses[index] ? [] : [`${lines[index]}\n  Apache Kafka: ${responses[index]}, here: ${own}`];
  });
  assert.equal(differing.slice(0, 3).join('\n'), '');
  const both = responses.join('');
  assert.ok(both.includes('0') && both.includes('1'));
});
