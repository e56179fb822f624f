/** Fuzzes the parser of revocation lists. A file gives lists that lie within it, or the expected error. */
import { DerError } from '#engine/io/tls/der.ts';
import { parseRevocationFile } from '#engine/io/tls/revocation-file.ts';
import { listInPem } from '../../support/samples/revocation-lists.ts';
import { pick } from '../../support/samples/seeded-random.ts';
import { damage } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget, hex } from '../support/target.ts';

/** A complete list, and a delta list with a distribution point. They are fixed, because signatures are random. */
const samples = [
  'MIHJMHECAQEwCgYIKoZIzj0EAwIwDTELMAkGA1UEAwwCY2EXDTI3MDEwNDE5NDgyN1oXDTI3MDEwOTIwNDgyN1owIzAhAhABqG9dctu51irK' +
    '2Jjs5/ROFw0yNzAxMDQxMDQ4MjdaoA4wDDAKBgNVHRQEAwIBATAKBggqhkjOPQQDAgNIADBFAiB4YNtjTd1fBPQaannL5wrmzIpeSPgKsrGI' +
    'IrXRZ+ad4AIhALfv2oG3PjCUv/Il2wIlpQEK33/k8/sBRWsmPEa/6RNE',
  'MIH3MIGfAgEBMAoGCCqGSM49BAMCMA0xCzAJBgNVBAMMAmNhFw0yNzAxMDQxOTQ4MjdaFw0yNzAxMDkyMDQ4MjdaMDEwLwIQAahvXXLbudYq' +
    'ytiY7Of0ThcNMjcwMTA0MTA0ODI3WjAMMAoGA1UdFQQDCgEIoC4wLDAKBgNVHRQEAwIBAjANBgNVHRsBAf8EAwIBATAPBgNVHRwBAf8EBTAD' +
    'gQH/MAoGCCqGSM49BAMCA0cAMEQCIFq9zZ1qIrZInr6rw9+YV/MWhoAwIFjGEg5WBEfyUkedAiBf/oKf5iChjlNbE2HZjiAufaHSJY0nTbbQ' +
    'RdbVjefmEQ==',
].map((text) => Buffer.from(text, 'base64'));

export const revocationFilesTarget: FuzzTarget = {
  name: 'revocation-files',
  weight: 2,
  casesPerRound: 2000,
  begin: () => ({
    run: (random) => {
      const parts = Array.from({ length: 1 + random.below(3) }, () => {
        const whole = Buffer.from(pick(random, samples));
        const list = random.oneIn(2) ? whole : Buffer.from(damage(whole, random));
        return random.oneIn(2) ? list : listInPem(list);
      });
      const bytes = random.oneIn(4) ? damage(Buffer.concat(parts), random) : Buffer.concat(parts);
      try {
        const { lists } = parseRevocationFile(bytes);
        if (lists.reduce((sum, { der }) => sum + der.length, 0) > bytes.length) throw new Error('the lists overlap');
        if (lists.some(({ thisUpdateMs, nextUpdateMs }) => Number.isNaN(thisUpdateMs) || Number.isNaN(nextUpdateMs)))
          throw new Error('a time is not a number');
        return { decoded: true };
      } catch (error) {
        if (error instanceof DerError) return { decoded: false };
        throw new FuzzFailure(hex(bytes), { cause: error });
      }
    },
  }),
};
