import { payloadLimits } from '#engine/base/payload-limits.ts';
import { HttpError } from '../../common/http-error.ts';
import { readJsonText } from '../http/json-text.ts';
import { valueCheck } from '../registry/json/value-misfits.ts';
import type { Dependency } from '../registry/schema-format.ts';
import type { PayloadValidator } from './schema-violation.ts';

/** Validates JSON values against a schema. Throws InvalidSchema. */
export function jsonValidator(schema: string, dependencies: readonly Dependency[]): PayloadValidator {
  const check = valueCheck(schema, dependencies);
  const text = new TextDecoder('utf-8', { fatal: true });
  return (content) => {
    if (content.length > payloadLimits.jsonBytes) return `it has more than ${payloadLimits.jsonBytes} bytes`;
    let value: unknown;
    try {
      value = readJsonText(text.decode(content), 'it', { maxValues: payloadLimits.jsonBytes });
    } catch (error) {
      const { message } = error as Error;
      return error instanceof HttpError ? message : `it is not JSON: ${message}`;
    }
    return check(value);
  };
}
