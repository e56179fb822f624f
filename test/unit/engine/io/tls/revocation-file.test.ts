import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { DerError } from '#engine/io/tls/der.ts';
import { parseRevocationFile } from '#engine/io/tls/revocation-file.ts';
import { readRevocationLists } from '#engine/io/tls/revocation-lists.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { bareCertificate } from '../../../../support/samples/bare-certificates.ts';
import { listInPem, revocationList } from '../../../../support/samples/revocation-lists.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

const authorities = ['a', 'b', 'c'].map((name) => bareCertificate(name, { isAuthority: true }));
const lists = authorities.map((each, index) => revocationList(each, { fillerCount: index * 7 }));
const issuersOf = (bytes: Uint8Array): string[] => parseRevocationFile(bytes).lists.map(({ issuer }) => issuer);

const forms: readonly ((list: Buffer) => Buffer)[] = [
  (list) => list,
  (list) => Buffer.concat([list, Buffer.from('\n')]),
  listInPem,
  (list) => Buffer.from(listInPem(list).toString().trimEnd()),
  (list) => Buffer.from(listInPem(list).toString().replaceAll('\n', '\r\n')),
  (list) => Buffer.from(`\ufeff0 entries of Zürich's CA:\n\tSerial Number: 01\n${listInPem(list)}\n\n`),
];
const files = fc.array(fc.tuple(fc.nat(lists.length - 1), fc.nat(forms.length - 1)), { minLength: 1, maxLength: 5 });

test('every list of a file is found, in any mixture of DER and PEM as people save it', () => {
  const property = fc.property(files, (parts) => {
    const bytes = Buffer.concat(parts.map(([list, form]) => forms[form](lists[list])));
    assert.deepEqual(issuersOf(bytes).toSorted(), parts.map(([list]) => `CN=${authorities[list].name}`).toSorted());
    assert.equal(parseRevocationFile(bytes).damagedAt, null);
  });
  fc.assert(property, freshRuns(300));
  assert.deepEqual(issuersOf(Buffer.from(`\ufeff${listInPem(lists[0])}`, 'utf16le')), ['CN=a']);
});

test('a file that is truncated within any list is refused or reported as damaged', () => {
  for (const form of [forms[0], forms[3]]) {
    const first = form === forms[0] ? lists[0] : listInPem(lists[0]);
    const whole = Buffer.concat([first, form(lists[1])]);
    for (let length = 0; length < whole.length; length++) {
      // The first list is whole here, with or without its last line break.
      if (length === first.length || (form !== forms[0] && length === first.length - 1)) continue;
      try {
        assert.notEqual(parseRevocationFile(whole.subarray(0, length)).damagedAt, null, `${length} bytes`);
      } catch (error) {
        if (!(error instanceof DerError)) throw error;
      }
    }
  }
});

test('a malformed list after a good one makes the file unusable, because its revocations would be missing', async (t) => {
  const malformed = Buffer.from(lists[1]);
  // The serial number of the first entry becomes an octet string.
  malformed[malformed.indexOf(Buffer.from('02080101010100000000', 'hex'))] = 0x04;
  const file = join(tempDirFor(t), 'lists');
  const read = (second: Buffer) => {
    writeFileSync(file, Buffer.concat([lists[0], second]));
    return readRevocationLists(file, '', [], []);
  };
  assert.ok(await read(lists[1]));
  await assert.rejects(read(malformed), /has no usable revocation list: a list is malformed/);
});

test('blocks that are no lists are named', () => {
  const bytes = Buffer.concat([Buffer.from(authorities[0].certificate), listInPem(lists[0])]);
  assert.deepEqual(parseRevocationFile(bytes).otherLabels, ['CERTIFICATE']);
});
