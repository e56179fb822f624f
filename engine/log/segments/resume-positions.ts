import type { Segment } from './segment.ts';

const slots = 16;

/**
 * The file positions of the offsets at which readers of a backlog will resume, so that a sequential reader needs no index
 * lookup.
 */
export class ResumePositions {
  /** Pairs of offset and position. Typed arrays would cost each open log two allocations outside the heap. */
  #pairs: number[] = [];
  #segments: Segment[] = [];
  #newest = -1;
  /** Set by `find`. */
  segment: Segment | null = null;
  positionBytes = 0;

  remember(offset: number, segment: Segment, positionBytes: number): void {
    let slot = this.#slotOf(offset);
    if (slot < 0) {
      slot = (this.#newest + 1) % slots;
      this.#newest = slot;
    }
    this.#pairs[2 * slot] = offset;
    this.#pairs[2 * slot + 1] = positionBytes;
    this.#segments[slot] = segment;
  }

  /** True if the position is known; it is then in `segment` and `positionBytes`. */
  find(offset: number): boolean {
    const slot = this.#slotOf(offset);
    if (slot < 0 || this.#segments[slot].isGone) return false;
    this.segment = this.#segments[slot];
    this.positionBytes = this.#pairs[2 * slot + 1];
    return true;
  }

  clear(): void {
    this.#pairs = [];
    this.#segments = [];
    this.#newest = -1;
    this.segment = null;
  }

  /** Searches from the newest entry, which is the one that most readers need. */
  #slotOf(offset: number): number {
    for (let age = 0; age < this.#segments.length; age++) {
      const slot = (this.#newest - age + slots) % slots;
      if (this.#pairs[2 * slot] === offset) return slot;
    }
    return -1;
  }
}
