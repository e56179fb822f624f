import { HttpError } from '../../common/http-error.ts';
import type { Call } from '../http/route.ts';

/** A required, non-empty parameter. Throws HttpError. */
export function requiredText(call: Pick<Call, 'text'>, name: string): string {
  const text = call.text(name);
  if (text === undefined || text === '') throw new HttpError(422, `${name} is required`);
  return text;
}

/** A required non-negative integer. Throws HttpError. */
export function requiredCount(call: Pick<Call, 'count'>, name: string): number {
  const count = call.count(name);
  if (count === undefined || count < 0) throw new HttpError(422, `${name} is required, and must not be negative`);
  return count;
}
