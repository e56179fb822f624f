const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const values = new Map(Array.from(alphabet, (letter, value) => [letter, value]));

/** Base64 with padding (RFC 4648, section 4). */
export function toBase64(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 3) {
    const three = (bytes[at]! << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
    const left = bytes.length - at;
    text += alphabet[three >>> 18]! + alphabet[(three >>> 12) & 63]!;
    text += left > 1 ? alphabet[(three >>> 6) & 63]! : '=';
    text += left > 2 ? alphabet[three & 63]! : '=';
  }
  return text;
}

/** Returns null unless the text is padded base64. */
export function fromBase64(text: string): Uint8Array | null {
  if (text.length % 4 !== 0) return null;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  const bytes = new Uint8Array((text.length / 4) * 3 - padding);
  let bits = 0;
  for (let at = 0, to = 0; at < text.length; at++) {
    const value = at < text.length - padding ? values.get(text[at]!) : 0;
    if (value === undefined) return null;
    bits = (bits << 6) | value;
    if (at % 4 !== 3) continue;
    for (let shift = 16; shift >= 0 && to < bytes.length; shift -= 8) bytes[to++] = bits >>> shift;
    bits = 0;
  }
  return bytes;
}
