import { HttpError } from '../../common/http-error.ts';

/**
 * Returns a function that turns a body's bytes into text, in the charset that `Content-Type` names or else in UTF-8. It
 * throws HttpError for an unknown charset or invalid bytes, instead of losing characters.
 */
export function bodyDecoder({ headers }: Request): (bytes?: Uint8Array, options?: { stream: boolean }) => string {
  const [, charset = 'utf-8'] = /;\s*charset\s*=\s*"?([^";\s]+)/i.exec(headers.get('content-type') ?? '') ?? [];
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  return (bytes, options) => {
    try {
      decoder ??= new TextDecoder(charset, { fatal: true });
      return decoder.decode(bytes, options);
    } catch {
      if (decoder === undefined)
        throw new HttpError(400, `the charset ${charset.slice(0, 100)} in Content-Type is unknown`);
      throw new HttpError(400, `the body is not valid ${decoder.encoding}: specify its charset in Content-Type`);
    }
  };
}
