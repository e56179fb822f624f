import type { Random } from '#engine/base/random.ts';

/** A seeded random generator (mulberry32). The same seed gives the same sequence on every platform. */
export class SeededRandom implements Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  below(bound: number): number {
    return Math.floor((this.#next32() / 2 ** 32) * bound);
  }

  fill(into: Uint8Array): void {
    for (let index = 0; index < into.length; index++) into[index] = this.#next32() & 0xff;
  }

  /** True once in `times` on average. */
  oneIn(times: number): boolean {
    return this.below(times) === 0;
  }

  #next32(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return (mixed ^ (mixed >>> 14)) >>> 0;
  }
}

/** Picks an element uniformly at random. */
export function pick<T>(random: Random, from: readonly T[]): T {
  return from[random.below(from.length)]!;
}

/** Picks a key of `kinds` at random, using the values as weights. */
export function pickWeighted<T extends string>(random: SeededRandom, kinds: Readonly<Record<T, number>>): T {
  const names = Object.keys(kinds) as T[];
  let at = random.below(names.reduce((sum, name) => sum + kinds[name], 0));
  for (const name of names) {
    at -= kinds[name];
    if (at < 0) return name;
  }
  return names[0]!;
}
