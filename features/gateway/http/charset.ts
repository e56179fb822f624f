import { TextDecoder } from 'node:util';
import { HttpError } from '../../common/http-error.ts';

const inHeader = /;\s*charset\s*=\s*"?([^";\s]+)/i;

/** Turns the bytes of a body into text as they arrive. */
export class BodyDecoder {
  private readonly decoder: TextDecoder;

  /** Uses the header's charset, or UTF-8 if it is missing or unknown. */
  constructor(contentType: string | null) {
    const [, charset = 'utf-8'] = inHeader.exec(contentType ?? '') ?? [];
    this.decoder = decoderOf(charset) ?? decoderOf('utf-8')!;
  }

  /** Throws HttpError for bytes that are invalid in the charset, instead of losing characters. */
  text(bytes: Uint8Array): string {
    return this.decode(bytes, { stream: true });
  }

  /** Returns the remaining text. Throws HttpError if the last character is incomplete. */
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
