import { TextDecoder } from 'node:util';
import { HttpError } from './http-error.ts';

const inHeader = /;\s*charset\s*=\s*"?([^";\s]+)/i;

/** Turns the bytes of a body into text as they arrive. */
export class BodyDecoder {
  private readonly decoder: TextDecoder;

  /** The header may name the charset. UTF-8 is the usual one, also in place of unknown names. */
  constructor(contentType: string | null) {
    const [, charset = 'utf-8'] = inHeader.exec(contentType ?? '') ?? [];
    this.decoder = decoderOf(charset) ?? decoderOf('utf-8')!;
  }

  /** Throws HttpError for bytes that the charset does not have, because their letters would be lost. */
  text(bytes: Uint8Array): string {
    return this.decode(bytes, { stream: true });
  }

  /** The rest of the text. Throws HttpError if the last letter is not complete. */
  end(): string {
    return this.decode();
  }

  private decode(...input: Parameters<TextDecoder['decode']>): string {
    try {
      // The decoder removes a byte order mark, which editors may put at the beginning.
      return this.decoder.decode(...input);
    } catch {
      throw new HttpError(400, `the body is not valid ${this.decoder.encoding}: specify its charset in Content-Type`);
    }
  }
}

function decoderOf(charset: string): TextDecoder | undefined {
  try {
    return new TextDecoder(charset, { fatal: true });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
