import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { stripProgram } from '#tools/release/strip-program.ts';

const headerBytes = 64;

/** An ELF file with a null section, the loaded sections, the other sections, and a section name table. */
function programOf(loaded: readonly Uint8Array[], others: readonly Uint8Array[], names: Uint8Array): Buffer {
  const contents = [new Uint8Array(0), ...loaded, ...others, names];
  let at = headerBytes;
  const sections = contents.map((content, index) => {
    const section = Buffer.alloc(headerBytes);
    section[8] = index > 0 && index <= loaded.length ? 2 : 0;
    section.writeUInt32LE(at, 24);
    section.writeUInt32LE(content.length, 32);
    at += content.length;
    return section;
  });
  const header = Buffer.alloc(headerBytes);
  header.write('\x7fELF\x02\x01', 'latin1');
  header.writeUInt32LE(at, 0x28);
  header.writeUInt16LE(headerBytes, 0x3a);
  header.writeUInt16LE(sections.length, 0x3c);
  header.writeUInt16LE(sections.length - 1, 0x3e);
  return Buffer.concat([header, ...contents, ...sections]);
}

function sectionsOf(program: Buffer): Uint8Array[] {
  return Array.from({ length: program.readUInt16LE(0x3c) }, (_, index) => {
    const section = program.subarray(program.readUInt32LE(0x28) + index * headerBytes);
    const at = section.readUInt32LE(24);
    return new Uint8Array(program.subarray(at, at + section.readUInt32LE(32)));
  });
}

test('a stripped executable keeps only its loaded sections and the section names', () => {
  const sections = (minLength: number) => fc.array(fc.uint8Array(), { minLength });
  const property = fc.property(sections(1), sections(0), fc.uint8Array(), (loaded, others, names) => {
    const stripped = stripProgram(programOf(loaded, others, names));
    assert.deepEqual(sectionsOf(stripped), [new Uint8Array(0), ...loaded, names]);
    assert.equal(stripped.readUInt16LE(0x3e), loaded.length + 1);
    assert.equal(stripped.readUInt32LE(0x28) % 8, 0);
    assert.deepEqual(stripProgram(stripped), stripped);
  });
  fc.assert(property, { seed: 1 });
});

test('a file that is not a 64-bit executable is rejected', () => {
  assert.throws(() => stripProgram(Buffer.from('#!/bin/sh\n')), /no 64-bit ELF program/);
});
