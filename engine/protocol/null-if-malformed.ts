import { ProtocolError } from './protocol-error.ts';

/** Returns the result of `decode`, or null if the input is malformed. */
export function nullIfMalformed<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}
