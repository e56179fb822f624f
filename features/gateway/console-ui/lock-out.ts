/** Warnings about ACL changes that revoke or grant access for more users than they name. */

/** An ACL in the REST proxy's format. */
export interface Rule {
  readonly resource_type: string;
  readonly resource_name: string;
  readonly pattern_type: string;
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: string;
}

export interface RuleSet {
  readonly rules: readonly Rule[];
  /** Whether resources without ACLs are open to everybody; null if that is not known. */
  readonly isOpenWithoutRule: boolean | null;
}

export const wordsOf = (constant: string): string => constant.toLowerCase().replaceAll('_', ' ');

/** `topic orders`, `topics that begin with ord`, `all topics` or `the cluster`. */
export function resourceText({ resource_type: type, resource_name: name, pattern_type: pattern }: Rule): string {
  if (type === 'CLUSTER') return 'the cluster';
  if (pattern === 'PREFIXED') return `${wordsOf(type)}s with the prefix ${name}`;
  return name === '*' ? `all ${wordsOf(type)}s` : `${wordsOf(type)} ${name}`;
}

/** Describes the access that other users lose through a new ACL; empty if they lose none. */
export function warningToAdd(rule: Rule, { rules, isOpenWithoutRule }: RuleSet): string {
  const isForAll = rule.principal === 'User:*' && rule.host === '*';
  const resource = resourceText(rule);
  if (rule.permission === 'DENY' && isForAll) {
    const what = rule.operation === 'ALL' ? 'every operation' : wordsOf(rule.operation);
    return `This denies ${what} on ${resource} to all users except super users, regardless of other ACLs.`;
  }
  if (isOpenWithoutRule === false || (isForAll && rule.operation === 'ALL')) return '';
  if (rules.some((each) => covers(each, rule))) return '';
  const condition = isOpenWithoutRule ? '' : 'if the brokers have allow.everyone.if.no.acl.found=true, ';
  return sentences(
    `${condition}everybody can use ${resource} now, wherever no ACL applies`,
    'after this, only super users and users with an ACL can',
  );
}

/** Describes the resources that deleting an ACL opens to everyone; empty if there are none. */
export function warningToDelete(rule: Rule, { rules, isOpenWithoutRule }: RuleSet): string {
  if (isOpenWithoutRule === false || rules.some((each) => each !== rule && covers(each, rule))) return '';
  const condition = isOpenWithoutRule ? '' : 'if the brokers have allow.everyone.if.no.acl.found=true, ';
  return sentences(`${condition}everybody can use ${resourceText(rule)} without it, wherever no other ACL applies`);
}

function sentences(...texts: readonly string[]): string {
  return texts.map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`).join(' ');
}

/** Whether the pattern of `rule` matches every resource that `other` matches. */
function covers(rule: Rule, other: Rule): boolean {
  if (rule.resource_type !== other.resource_type) return false;
  const isForAll = ({ resource_name: name, pattern_type: pattern }: Rule): boolean =>
    name === '*' && pattern === 'LITERAL';
  if (isForAll(rule) || isForAll(other)) return isForAll(rule);
  if (rule.pattern_type === 'PREFIXED') return other.resource_name.startsWith(rule.resource_name);
  return other.pattern_type === 'LITERAL' && other.resource_name === rule.resource_name;
}
