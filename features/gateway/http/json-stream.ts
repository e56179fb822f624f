import { HttpError } from '../../common/http-error.ts';
import { bodyDecoder } from './charset.ts';
import type { Hold } from './held-bodies.ts';
import type { BodySource } from './route.ts';

/**
 * Yields the concatenated JSON objects of a body as they arrive. Throws HttpError for an object longer than
 * `maxLength`, or other content between objects. The caller must release each text's bytes.
 */
export async function* jsonObjects(
  { request, bytes, hold }: BodySource,
  maxLength: number,
): AsyncGenerator<string, void, void> {
  const decode = bodyDecoder(request);
  const found = new ObjectFinder(maxLength, hold);
  for await (const chunk of bytes) yield* found.add(decode(chunk, { stream: true }));
  yield* found.add(decode());
  found.end();
}

class ObjectFinder {
  readonly #maxLength: number;
  readonly #hold: Hold;
  /** Parts of the object that is being read. */
  #parts: string[] = [];
  #length = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  constructor(maxLength: number, hold: Hold) {
    this.#maxLength = maxLength;
    this.#hold = hold;
  }

  *add(text: string): Generator<string, void, void> {
    let from = 0;
    for (let at = 0; at < text.length; at++) {
      const sign = text[at]!;
      if (this.#isInString) this.#scanStringChar(sign);
      else if (sign === '"' && this.#depth > 0) this.#isInString = true;
      else if (sign === '{' || (sign === '[' && this.#depth > 0)) {
        if (this.#depth === 0) from = at;
        this.#depth++;
      } else if (this.#depth === 0) {
        if (!/[\s,\uFEFF]/.test(sign))
          throw new HttpError(400, `a JSON object is expected, not ${JSON.stringify(sign)}`);
      } else if ((sign === '}' || sign === ']') && --this.#depth === 0) {
        this.#keep(text.slice(from, at + 1));
        yield this.#parts.join('');
        this.#parts = [];
        this.#length = 0;
      }
    }
    if (this.#depth > 0) this.#keep(text.slice(from));
  }

  end(): void {
    if (this.#depth > 0) throw new HttpError(400, 'the body ends within a JSON object');
  }

  #scanStringChar(sign: string): void {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (sign === '\\') this.#isEscaped = true;
    else if (sign === '"') this.#isInString = false;
  }

  #keep(part: string): void {
    this.#length += part.length;
    if (this.#length > this.#maxLength)
      throw new HttpError(413, `a JSON object is longer than ${this.#maxLength} characters`);
    this.#hold(part.length);
    this.#parts.push(part);
  }
}
