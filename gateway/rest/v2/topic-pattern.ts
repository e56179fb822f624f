import { RE2JS, RE2JSSyntaxException } from 're2js';
import type { NamePattern } from '../../../client/reader.ts';
import { HttpError } from '../../http/http-error.ts';

/** A regular expression for whole names, matched in time that grows only with the text. Throws HttpError. */
export function compileTopicPattern(text: string): NamePattern {
  try {
    const compiled = RE2JS.compile(text);
    return { test: (name) => compiled.matches(name) };
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) throw new HttpError(422, `invalid pattern: ${text}`);
    throw error;
  }
}
