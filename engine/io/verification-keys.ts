import { errors, type JSONWebKeySet, type JWK } from 'jose';

type Members = Readonly<Record<string, unknown>>;

const textMembers = ['kty', 'kid', 'crv'];
const publicNumbers = ['n', 'e', 'x', 'y'];
/** The algorithms of RFC 7518 and RFC 8037. Some providers put the key type or an empty text in their place. */
const algorithmName = /^([RPEH]S\d|Ed|RSA[-1]|ECDH)/;

/**
 * Reduces a key set to the public members of the keys that may verify signatures. Apache Kafka ignores optional members
 * that are null or do not matter, whereas jose would reject the key. Throws unless `set` is a key set.
 */
export function verificationKeysOf(set: unknown, ignoresUse = false): JSONWebKeySet {
  const keys = isObject(set) ? set.keys : undefined;
  if (!Array.isArray(keys)) throw new errors.JWKSInvalid('JSON Web Key Set malformed');
  return {
    keys: keys
      .filter(isObject)
      .filter((key) => ignoresUse || mayVerify(key))
      .map(publicPartOf),
  };
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null;
}

function mayVerify({ use, key_ops: operations }: Members): boolean {
  return (use ?? 'sig') === 'sig' && (!Array.isArray(operations) || operations.includes('verify'));
}

function publicPartOf(key: Members): JWK {
  const part: Record<string, string> = {};
  for (const [name, value] of Object.entries(key)) {
    if (typeof value !== 'string') continue;
    if (textMembers.includes(name) || (name === 'alg' && algorithmName.test(value))) part[name] = value;
    // Java also decodes padding and the standard alphabet.
    else if (publicNumbers.includes(name)) part[name] = Buffer.from(value, 'base64').toString('base64url');
  }
  return part;
}
