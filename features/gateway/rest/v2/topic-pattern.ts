import { RE2JS, RE2JSSyntaxException } from 're2js';
import type { NamePattern } from '#client/reader.ts';
import { HttpError } from '../../../common/http-error.ts';

/** Compiles a pattern for whole topic names, which matches in linear time. Throws HttpError. */
export function compileTopicPattern(text: string): NamePattern {
  try {
    const compiled = RE2JS.compile(text);
    return { test: (name) => compiled.matches(name) };
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) throw new HttpError(422, `invalid pattern: ${text}`);
    throw error;
  }
}
