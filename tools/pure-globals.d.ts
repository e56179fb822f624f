/** The only globals of Node that pure folders may use. They convert values, and have no effects. */

declare const Buffer: {
  from(bytes: Uint8Array): { toString(encoding: 'base64'): string };
  from(text: string, encoding: 'base64'): Uint8Array;
};
