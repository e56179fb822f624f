const block = /-----BEGIN ([A-Z0-9 ]+)-----([^-]+(?:-[^-]+)*)-----END \1-----/g;

export interface PemBlock {
  /** For example `CERTIFICATE`. */
  readonly label: string;
  readonly text: string;
}

/** Splits PEM text into blocks, restoring the line breaks that properties files often replace with spaces. */
export function pemBlocks(text: string): PemBlock[] {
  return Array.from(text.matchAll(block), ([whole, label = '', content = '']) => {
    // Headers of old encrypted keys need lines of their own.
    if (content.includes(':')) return { label, text: `${whole}\n` };
    return { label, text: pemText(label, content.replace(/\s+/g, '')) };
  });
}

export function pemText(label: string, base64: string): string {
  return `-----BEGIN ${label}-----\n${base64.replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}
