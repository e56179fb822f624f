#!/usr/bin/env node
/**
 * The command `millrace`: starts a node, or another command if the first word names one. This file is plain JavaScript,
 * because loading the code that strips types takes longer than a start.
 */
import './no-debugger.js';
import './node-version.js';
// Not a named import, because a Node release without these functions must still reach the version check.
import module from 'node:module';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { commandOf } from './command-words.js';
import { needCodecs } from './need-codecs.js';
import { isBundled } from './source-stamp.js';

const command = commandOf(process.argv.slice(2));
if (command === null) await startNode();
else {
  process.argv.splice(2, process.argv.length, 'millrace', ...command);
  await import('./command.js');
}

/** Runs from dist/ if that was bundled from the present sources (`npm ci` and `npm run build` do that). */
async function startNode() {
  // Must come before anything else is loaded: compiled code is kept between starts, also for threads that start later.
  module.enableCompileCache();
  const cacheDirectory = module.getCompileCacheDir();
  if (cacheDirectory !== undefined) process.env.NODE_COMPILE_CACHE ??= cacheDirectory;

  // A request passes through hundreds of small functions, none of them hot on its own, so raise the inlining limits.
  setFlagsFromString('--max-inlined-bytecode-size-small=100');
  setFlagsFromString('--max-inlined-bytecode-size=920');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=3000');
  setFlagsFromString('--min-inlining-frequency=0.05');
  // Request allocations are short-lived. If V8 pretenured them, they would keep young objects alive.
  setFlagsFromString('--no-allocation-site-pretenuring');
  // Otherwise a class with #private fields and more than 12 in all gets slow instances, once all earlier ones are freed.
  setFlagsFromString('--fast-properties-soft-limit=128');

  const root = join(import.meta.dirname, '..');
  const isFresh = isBundled(root, 'broker');
  if (!isFresh) needCodecs(root);
  await import(isFresh ? '../dist/bin/main.js' : './main.ts');
}
