import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { emitCode } from './emit-code.ts';
import { emitDeclarations } from './emit-declarations.ts';
import { emitShapes, emitShapesDeclarations } from './emit-shapes.ts';
import {
  emitApiMessages,
  emitApiRows,
  emitApiRowsDeclarations,
  emitLoaders,
  emitLoadersDeclarations,
} from './emit-tables.ts';
import { fileNameOf } from './file-name.ts';
import { buildModel } from './model.ts';
import { parseSchema, type Schema } from './schema.ts';

export const schemaDirectory = join(import.meta.dirname, '../../engine/protocol/schemas');
export const outputDirectory = join(import.meta.dirname, '../../engine/protocol/generated');

export function readSchema(): Schema {
  const schema: Schema = { apis: [], messages: [] };
  const files = readdirSync(schemaDirectory, { recursive: true, encoding: 'utf8' });
  for (const file of files.filter((name) => name.endsWith('.schema')).sort()) {
    parseSchema(file, readFileSync(join(schemaDirectory, file), 'utf8'), schema);
  }
  return schema;
}

/** Every generated file, by its name in the output directory. */
export function generate(schema: Schema): Map<string, string> {
  const files = new Map<string, string>();
  for (const message of schema.messages) {
    const model = buildModel(message);
    const name = fileNameOf(message.name);
    if (files.has(`${name}.js`)) throw new Error(`two messages are named ${message.name}`);
    files.set(`${name}.js`, emitCode(model));
    files.set(`${name}.d.ts`, emitDeclarations(model));
  }
  files.set('api-rows.js', emitApiRows(schema));
  files.set('api-rows.d.ts', emitApiRowsDeclarations(schema));
  files.set('loaders.js', emitLoaders(schema));
  files.set('loaders.d.ts', emitLoadersDeclarations(schema));
  files.set('record-shapes.js', emitShapes(schema));
  files.set('record-shapes.d.ts', emitShapesDeclarations(schema));
  files.set('api-messages.d.ts', emitApiMessages(schema));
  return files;
}

/**
 * Writes the files that have changed, removes obsolete ones, and returns how many were affected. Unchanged files keep
 * their timestamps, so dist/ stays fresh. Writes are atomic, because several starting nodes may do this at once.
 */
export function writeChanged(files: ReadonlyMap<string, string>, directory: string): number {
  mkdirSync(directory, { recursive: true });
  const existing = new Set(readdirSync(directory));
  const partial = `${directory}.${process.pid}`;
  let changed = 0;
  for (const [name, text] of files) {
    const path = join(directory, name);
    if (existing.delete(name) && readFileSync(path, 'utf8') === text) continue;
    writeFileSync(partial, text);
    renameSync(partial, path);
    changed++;
  }
  for (const name of existing) rmSync(join(directory, name), { force: true });
  return changed + existing.size;
}
