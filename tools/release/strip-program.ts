/** Positions in a 64-bit, little-endian ELF file: in its header, and in the header of a section. */
const elf = { sectionsAt: 0x28, sectionBytes: 0x3a, sectionCount: 0x3c, namesIndex: 0x3e } as const;
const section = { type: 4, flags: 8, at: 24, bytes: 32 } as const;
const magic = '\x7fELF\x02\x01';
const isLoadedFlag = 2;
/** The type of a section that takes no room in the file. */
const noBits = 8;

/**
 * Removes the sections that are never loaded: symbols and debug data, which make up a fifth of Node. `strip` does the
 * same, but only for the architecture that it was installed for.
 */
export function stripProgram(program: Buffer): Buffer {
  if (program.toString('latin1', 0, magic.length) !== magic) throw new Error('this is no 64-bit ELF program');
  const sectionsAt = program.readUIntLE(elf.sectionsAt, 6);
  const sectionBytes = program.readUInt16LE(elf.sectionBytes);
  const headers = Array.from({ length: program.readUInt16LE(elf.sectionCount) }, (_, index) =>
    Buffer.from(program.subarray(sectionsAt + index * sectionBytes, sectionsAt + (index + 1) * sectionBytes)),
  );
  const startOf = (header: Buffer): number => header.readUIntLE(section.at, 6);
  const endOf = (header: Buffer): number =>
    startOf(header) + (header.readUInt32LE(section.type) === noBits ? 0 : header.readUIntLE(section.bytes, 6));
  // Sections refer to each other by index, so only the end of the table is removed.
  const kept = headers.slice(0, headers.findLastIndex((header) => header[section.flags] & isLoadedFlag) + 1);
  const loadedBytes = Math.max(...kept.map(endOf));
  const namesHeader = headers[program.readUInt16LE(elf.namesIndex)];
  const names = program.subarray(startOf(namesHeader), endOf(namesHeader));
  namesHeader.writeUIntLE(loadedBytes, section.at, 6);
  const padding = Buffer.alloc(-(loadedBytes + names.length) & 7);
  const stripped = Buffer.concat([program.subarray(0, loadedBytes), names, padding, ...kept, namesHeader]);
  stripped.writeUIntLE(loadedBytes + names.length + padding.length, elf.sectionsAt, 6);
  stripped.writeUInt16LE(kept.length + 1, elf.sectionCount);
  stripped.writeUInt16LE(kept.length, elf.namesIndex);
  return stripped;
}
