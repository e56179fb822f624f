/** Random ACLs and requests, drawn from a small set of names so that they often match. */
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission } from '#engine/security/acl-codes.ts';
import { type Identity, ownIdentity } from '#engine/security/identity.ts';
import { pick, type SeededRandom } from './seeded-random.ts';

const types = [2, 3, 4, 5];
const names = ['a', 'ab', 'abc', 'abd', 'b', 'ba', '*', 'a*', 'hardcode', 'kafka-cluster'];
const users = ['ann', 'bob', 'root', 'ANONYMOUS'];
const hosts = ['10.0.0.1', '10.0.0.2', '10.0.1.1', '0:0:0:0:0:0:0:1', '2001:db8:0:0:0:0:0:1'];
/** Some are invalid, because Apache Kafka's metadata may contain such hosts from before it supported CIDR ranges. */
const networks = [
  ...['10.0.0.0/8', '10.0.0.0/24', '10.0.0.2/31', '10.0.0.1/32', '0.0.0.0/0', '10.0.0.1/33', '300.0.0.0/8', 'a/b'],
  ...['::/0', '::1/128', '2001:db8::/32', '2001:DB8::2/126', '2001:db8::/127', '::ffff:10.0.0.0/104', '::1/129', '*/8'],
];
const operations = Object.values(aclOperation);

export interface AccessRequest {
  readonly user: string;
  readonly host: string;
  readonly operation: number;
  readonly resourceType: number;
  /** Null refers to all resources of the type. */
  readonly name: string | null;
}

export function userAt(name: string, host: string): Identity {
  return { ...ownIdentity, principal: { type: 'User', name, fromToken: false }, host };
}

export function randomAcl(random: SeededRandom, id: string): StandardAcl {
  return {
    id,
    resourceType: pick(random, types),
    resourceName: pick(random, names),
    patternType: random.oneIn(2) ? aclPattern.literal : aclPattern.prefixed,
    principal: `User:${random.oneIn(3) ? '*' : pick(random, users)}`,
    host: random.oneIn(3) ? '*' : pick(random, random.oneIn(2) ? hosts : networks),
    operation: random.oneIn(4) ? aclOperation.All : pick(random, operations),
    permissionType: random.oneIn(3) ? aclPermission.deny : aclPermission.allow,
  };
}

export function randomRequest(random: SeededRandom): AccessRequest {
  return {
    user: pick(random, users),
    host: pick(random, hosts),
    operation: pick(random, operations.slice(1)),
    resourceType: pick(random, types),
    name: random.oneIn(5) ? null : pick(random, names),
  };
}
