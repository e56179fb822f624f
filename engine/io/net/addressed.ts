import { normalizeAddress } from '../../base/host-address.ts';

export interface Addresses {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
}

/** The addresses of a transport's two ends, empty until they are set. */
export class Addressed implements Addresses {
  remoteAddress = '';
  remotePort = 0;
  localAddress = '';
  localPort = 0;

  setAddresses(addresses: Addresses): void {
    this.remoteAddress = normalizeAddress(addresses.remoteAddress);
    this.remotePort = addresses.remotePort;
    this.localAddress = normalizeAddress(addresses.localAddress);
    this.localPort = addresses.localPort;
  }
}
