/**
 * Generates engine/protocol/generated from engine/protocol/schemas. The output is not in git, so `npm ci` and `npm run
 * build` run this first, as does starting from source after a schema change (bin/need-codecs.js).
 */
import { utimesSync } from 'node:fs';
import { generate, outputDirectory, readSchema, writeChanged } from './output.ts';

const changed = writeChanged(generate(readSchema()), outputDirectory);
const now = new Date();
utimesSync(outputDirectory, now, now);
if (changed > 0) process.stdout.write(`engine/protocol/generated: ${changed} files changed\n`);
