import { emitDecoders } from './emit-decoder.ts';
import { emitEncoders } from './emit-encoder.ts';
import { emitExtensions } from './emit-extensions.ts';
import { Imports } from './imports.ts';
import type { Model } from './model.ts';

export const banner =
  '// Written by tools/generate from engine/protocol/schemas. Change those, then run `npm run generate`.\n';

/** The JavaScript module of one message. */
export function emitCode(model: Model): string {
  const { message } = model;
  const imports = new Imports();
  const decoders = emitDecoders(model, imports);
  const encoders = emitEncoders(model, imports);
  const extensions = emitExtensions(message, imports);
  const { name, key, versions } = message;
  const constants = [
    ...(key === null ? [] : [`export const apiKey = ${key};`]),
    `export const lowestVersion = ${versions.lowest};`,
    `export const highestVersion = ${versions.highest};`,
    `export { decode${name} as decode, encode${name} as encode };`,
  ];
  return `${banner}${imports.text()}\n${constants.join('\n')}\n\n${decoders}\n${encoders}${extensions}`;
}
