/** ACL and quota requests. The order matters, because later requests see the effects of earlier ones. */
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { DifferentialCase } from '../broker/differential-cases.ts';

function singleCase(label: string, key: number, version: number, message: object): DifferentialCase {
  return { label, key, version, message };
}

/** A filter that matches every ACL. */
export const anyAcl = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

const filters: Readonly<Record<string, object>> = {
  all: anyAcl,
  'a type': { ...anyAcl, resourceTypeFilter: 3 },
  'a name': { ...anyAcl, resourceNameFilter: 'secret' },
  'what applies to a name': {
    ...anyAcl,
    patternTypeFilter: 2,
    resourceTypeFilter: 2,
    resourceNameFilter: 'secret-orders',
  },
  'what applies to all names': { ...anyAcl, patternTypeFilter: 2, resourceNameFilter: '*' },
  'prefixed ones': { ...anyAcl, patternTypeFilter: 4 },
  'literal ones': { ...anyAcl, patternTypeFilter: 3 },
  'a user': { ...anyAcl, principalFilter: 'User:*' },
  'a host': { ...anyAcl, hostFilter: '10.0.0.1' },
  'an operation': { ...anyAcl, operation: 8 },
  errors: { ...anyAcl, permissionType: 2 },
  'an unknown type': { ...anyAcl, resourceTypeFilter: 99 },
  'an unknown pattern': { ...anyAcl, patternTypeFilter: 0 },
  'an unknown operation': { ...anyAcl, operation: 99 },
  'an unknown permission': { ...anyAcl, permissionType: 9 },
};

const describeCases = (title: string): DifferentialCase[] =>
  Object.entries(filters).map(([name, filter]) =>
    singleCase(`DescribeAcls ${title}: ${name}`, apiKey.DescribeAcls, 3, filter),
  );

const rule = {
  resourceType: 2,
  resourceName: 'made',
  resourcePatternType: 3,
  principal: 'User:made',
  host: '10.0.0.1',
  operation: 3,
  permissionType: 3,
};
const creations: readonly object[] = [
  rule,
  rule,
  { ...rule, resourceName: '' },
  { ...rule, resourceType: 4 },
  { ...rule, principal: 'made' },
  { ...rule, host: '*', resourceName: '*' },
];

/** ACL hosts: addresses, CIDR ranges and malformed ranges (KIP-1276). */
const hosts: readonly string[] = [
  ...['', '*', '::1', 'any host', '10.0.0.0/8', '10.0.0.1/32', '0.0.0.0/0', '10.0.0.1/33', '10.0.0.1/100'],
  ...['10.0.0.1/-1', '10.0.0.1/08', '10.0.0.1/', '10.0.0.1/8/9', '10.0.0/8', '256.0.0.1/99', '010.0.0.1/8', 'a/b'],
  ...['*/8', '/', '/8', ' 10.0.0.1/8', '10.0.0.1/8 ', '::/0', '::1/128', '::1/129', '::1/-1', '::1/+8', '::1/'],
  ...['::1/a', '::1/99999999999', '::1/8/9', '::ffff:10.0.0.0/104', '::ffff:a00:0/104', '::10.0.0.1/100'],
  ...['[::1]/64', 'fe80::1%1/64', 'fe80::1%/64', 'g::1/8', '::g/8', '1:2:3/8', '1::2::3/8', '/::1', ':/8', ':::/8'],
  ...['2001:DB8::/032', '00001::/8', '1:2:3:4:5:6:7::/8', '1::2:3:4:5:6:7:8/9', ':1:2:3:4:5:6:7/8', '::10.0.0.256/8'],
  ...['1:2:3:4:5:6:10.0.0.1/8', '::01.2.3.4/8', ' ::1/8', '::1 /8', '::ffff:0:10.0.0.1/8', '[::1/64', '::1]/64'],
  ...randomHosts(300),
];

/** Random strings built from parts of CIDR notation, some of which are valid networks. */
function randomHosts(count: number): string[] {
  const random = new SeededRandom(Number(process.env.MILLRACE_SEED ?? 1276));
  const parts = ['10.0.0.1', '10.0.0.0', '2001:db8', '::', ':', '1', 'f', '.', '/', '/8', '/64', '/32', '[', ']'];
  const part = (): string => parts[random.below(parts.length)]!;
  return Array.from({ length: count }, () => `${Array.from({ length: 1 + random.below(5) }, part).join('')}/24`);
}

const user = (entityName: string | null) => ({ entityType: 'user', entityName });
const client = (entityName: string | null) => ({ entityType: 'client-id', entityName });
const ip = (entityName: string | null) => ({ entityType: 'ip', entityName });
const set = (key: string, value: number) => ({ key, value, remove: false });
const drop = (key: string) => ({ key, value: 0, remove: true });

const alterations: readonly (readonly [title: string, entity: readonly object[], ops: readonly object[]])[] = [
  ['a user', [user('ann')], [set('producer_byte_rate', 1000), set('request_percentage', 12.5)]],
  ['a client', [client('app')], [set('consumer_byte_rate', 1000), set('controller_mutation_rate', 0.5)]],
  ['both', [user('ann'), client('app')], [set('producer_byte_rate', 2000)]],
  ['both the other way round', [client('app'), user('ann')], [set('producer_byte_rate', 3000)]],
  ['defaults', [user(null), client(null)], [set('producer_byte_rate', 4000)]],
  ['an address', [ip('10.0.0.1')], [set('connection_creation_rate', 10)]],
  ['all addresses', [ip(null)], [set('connection_creation_rate', 20)]],
  ['an address with a quota of users', [ip('10.0.0.1')], [set('producer_byte_rate', 10)]],
  ['a user with a quota of addresses', [user('ann')], [set('connection_creation_rate', 10)]],
  ['an address and a user', [ip('10.0.0.1'), user('ann')], [set('connection_creation_rate', 10)]],
  ['nothing', [], [set('producer_byte_rate', 10)]],
  ['an unknown type', [{ entityType: 'group', entityName: 'g' }], [set('producer_byte_rate', 10)]],
  ['an empty name', [user('')], [set('producer_byte_rate', 10)]],
  ['an unknown key', [user('ann')], [set('speed', 10)]],
  ['zero', [user('ann')], [set('producer_byte_rate', 0)]],
  ['a negative value', [user('ann')], [set('request_percentage', -1)]],
  ['a fraction', [user('ann')], [set('producer_byte_rate', 10.5)]],
  ['much', [ip('10.0.0.1')], [set('connection_creation_rate', 1e12)]],
  ...['::1', '0:0:0:0:0:0:0:1', '[::1]', 'localhost', '10.0.0.0/8', '::/0', 'x y', '10.0.0.256', '1.2.3.4.5', '*'].map(
    (host) => [`the host ${host}`, [ip(host)], [set('connection_creation_rate', 10)]] as const,
  ),
  ['a removal', [user('ann')], [drop('request_percentage'), drop('consumer_byte_rate')]],
];

const match = (entityType: string, matchType: number, text: string | null) => ({ entityType, matchType, match: text });
const quotaFilters: readonly (readonly [title: string, components: readonly object[], strict: boolean])[] = [
  ['all', [], false],
  ['strictly none', [], true],
  ['a user', [match('user', 0, 'ann')], false],
  ['strictly a user', [match('user', 0, 'ann')], true],
  ['the default user', [match('user', 1, null)], false],
  ['any client', [match('client-id', 2, null)], false],
  ['a user and any client', [match('user', 0, 'ann'), match('client-id', 2, null)], true],
  ['an address', [match('ip', 0, '10.0.0.1')], true],
  ['an address and a user', [match('ip', 2, null), match('user', 2, null)], true],
  ['an unknown type', [match('group', 2, null)], true],
  ['an empty type', [match('', 2, null)], true],
  ['a type twice', [match('user', 2, null), match('user', 1, null)], true],
  ['an exact match without a name', [match('user', 0, null)], true],
  ['a default match with a name', [match('user', 1, 'x')], true],
  ['any match with a name', [match('user', 2, 'x')], true],
  ['an unknown match', [match('user', 7, null)], true],
];

export const aclCases: readonly DifferentialCase[] = [
  ...describeCases('before'),
  singleCase('CreateAcls', apiKey.CreateAcls, 3, { creations }),
  singleCase('CreateAcls with an unknown operation', apiKey.CreateAcls, 3, { creations: [{ ...rule, operation: 99 }] }),
  singleCase('CreateAcls for all sorts of hosts', apiKey.CreateAcls, 3, {
    creations: hosts.map((host) => ({ ...rule, host, principal: 'User:hosts' })),
  }),
  ...describeCases('after'),
  singleCase('DeleteAcls', apiKey.DeleteAcls, 3, {
    filters: [
      { ...anyAcl, principalFilter: 'User:made', operation: 8 },
      { ...anyAcl, resourceNameFilter: 'made', patternTypeFilter: 2 },
      { ...anyAcl, resourceNameFilter: 'nothing' },
    ],
  }),
  ...Object.entries(filters)
    .filter(([name]) => name.startsWith('an unknown') && name !== 'an unknown pattern')
    .map(([name, filter]) => singleCase(`DeleteAcls with ${name}`, apiKey.DeleteAcls, 3, { filters: [filter] })),
  singleCase('DescribeAcls at last', apiKey.DescribeAcls, 3, anyAcl),
  ...alterations.map(([title, entity, ops]) =>
    singleCase(`AlterClientQuotas of ${title}`, apiKey.AlterClientQuotas, 1, { entries: [{ entity, ops }] }),
  ),
  ...quotaFilters.map(([title, components, strict]) =>
    singleCase(`DescribeClientQuotas of ${title}`, apiKey.DescribeClientQuotas, 1, { components, strict }),
  ),
];
