/** Hashes a rack name for fixed-size fields. 0 means no rack. Racks with the same hash are treated as one. */
export function rackHash(rack: string | null): number {
  if (rack === null || rack === '') return 0;
  let hash = 0;
  for (let i = 0; i < rack.length; i++) hash = (Math.imul(hash, 31) + rack.charCodeAt(i)) | 0;
  return hash === 0 ? 1 : hash;
}
