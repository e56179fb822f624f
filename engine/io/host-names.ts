/** Host names as Java resolves them, which decides the Kerberos principals that Apache Kafka asks for. */
import { isIP } from 'node:net';

export interface NameService {
  addressesOf(host: string): Promise<string[]>;
  nameOf(address: string): Promise<string>;
}

/** Most nodes never need the module. */
const dns = () => process.getBuiltinModule('node:dns/promises');

const system: NameService = {
  addressesOf: async (host) =>
    (await dns().lookup(host, { all: true, order: 'ipv4first' })).map(({ address }) => address),
  nameOf: async (address) => (await dns().lookupService(address, 0)).hostname,
};

/** As in Java, a reverse name counts only if it resolves to the address again; otherwise the address stands for it. */
async function verifiedNameOf(address: string, names: NameService): Promise<string> {
  const verify = async (name: string) => ((await names.addressesOf(name)).includes(address) ? name : address);
  return names
    .nameOf(address)
    .then(verify)
    .catch(() => address);
}

/** The canonical name of each address of a host. An unknown host is returned as it is, and fails when it is used. */
export function canonicalNamesOf(host: string, names = system): Promise<string[]> {
  return names.addressesOf(host).then(
    (addresses) => Promise.all(addresses.map((each) => verifiedNameOf(each, names))),
    () => [host],
  );
}

/** The host of a service principal: the name of an address, or the given name unless the canonical one extends it. */
export async function principalHostOf(host: string, names = system): Promise<string> {
  const plain = (name: string): string => name.toLowerCase().replace(/\.$/, '');
  const [canonical = host] = await canonicalNamesOf(host, names);
  return plain(isIP(host) !== 0 || plain(canonical).startsWith(`${host.toLowerCase()}.`) ? canonical : host);
}
