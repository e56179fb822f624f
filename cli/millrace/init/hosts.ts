import { isIP } from 'node:net';
import { isLoopback, normalizeAddress } from '#engine/base/host-address.ts';
import { CommandError } from '#features/common/command-error.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import { adminFolder } from './names.ts';

const maxNameLength = 253;
/** RFC 1123. Java's TLS client rejects other names, such as those with underscores. */
const label = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** Validates the hosts that join those in `present`, and returns them in lower case. Throws CommandError. */
export function parseHosts(words: readonly string[], present: readonly string[] = []): string[] {
  const hosts = words.map(parseHost);
  const all = [...present, ...hosts];
  const [twice] = duplicatesOf(all.map(normalizeAddress));
  if (twice !== undefined) {
    const host = all.find((each) => normalizeAddress(each) === twice)!;
    throw new CommandError(
      `${host} ${present.includes(host) ? 'already has a node. If that has left the cluster, retire it with --remove first' : 'is given twice'}.`,
    );
  }
  const local = all.find(isLoopback);
  if (local !== undefined && all.length > 1) {
    throw new CommandError(
      `Other hosts cannot reach ${local}. \`millrace cluster\` runs several nodes on one machine.`,
    );
  }
  return hosts;
}

/** Throws CommandError. */
export function parseHost(word: string): string {
  const host = word.toLowerCase().replace(/^\[(.*:.*)\]$/, '$1');
  const problem = isIP(host) === 0 ? nameProblem(host) : addressProblem(host);
  if (problem !== null) throw new CommandError(`${JSON.stringify(word)} cannot be a host: ${problem}.`);
  return host;
}

function addressProblem(address: string): string | null {
  if (address.includes('%')) return 'a zone ID has a meaning on one machine only';
  return /^[0.:]+$/.test(normalizeAddress(address)) ? 'clients cannot connect to the wildcard address' : null;
}

function nameProblem(name: string): string | null {
  if (name.includes(',')) return 'separate hosts with spaces';
  if (/^(?:[^:]+|\[.*\]):\d+$/.test(name)) return 'give the port with --port';
  if (name.includes(':') || /(?:^|\.)\d+$/.test(name)) return 'it is not a valid IP address';
  if (name === adminFolder) return "that is the name of the administrator's folder, so use the fully qualified name";
  if (name.length <= maxNameLength && name.split('.').every((each) => label.test(each))) return null;
  return `a name has at most ${maxNameLength} characters, in labels of up to 63 letters, digits and inner hyphens`;
}
