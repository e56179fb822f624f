/** How large a thread's heap grows before V8 collects all of it (docs/decisions/0026). */
import { setFlagsFromString } from 'node:v8';
import { maxInitialHeapMb } from '../io/collect-when-idle.ts';

/** The shards together may use this share of the node's memory to postpone their collections. */
const memoryShare = 1 / 32;
/** A shard's live objects alone take about this much, so a smaller size would postpone nothing. */
const minMb = 32;

/** Undefined if the size is left to V8, because memory is scarce or Node's options set it. */
export function initialHeapMb(memoryBytes: number, shards: number, nodeOptions: string): number | undefined {
  if (/--initial[-_](old[-_]space|heap)[-_]size\b/.test(nodeOptions)) return undefined;
  const affordableMb = Math.floor((memoryBytes * memoryShare) / shards / 2 ** 20);
  return affordableMb < minMb ? undefined : Math.min(affordableMb, maxInitialHeapMb);
}

/** Applies to every thread that starts afterwards. It changes no heap's maximum. */
export function sizeHeaps(memoryBytes: number, shards: number): void {
  const sizeMb = initialHeapMb(memoryBytes, shards, process.execArgv.join(' '));
  if (sizeMb !== undefined) setFlagsFromString(`--initial-old-space-size=${sizeMb}`);
}
