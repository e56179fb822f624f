/**
 * Bipartite matching: whether each of `few` can be paired with a distinct item of `many`. Items with equal keys are
 * tried first, so equal lists take linear time.
 */
export function canPair<Few, Many>(
  few: readonly Few[],
  many: readonly Many[],
  fits: (one: Few, other: Many) => boolean,
  keyOf: (item: Few | Many) => string,
): boolean {
  /** Maps an index in `many` to its partner's index in `few`. */
  const partners = new Map<number, number>();
  const places = new Map(many.map((item, place) => [keyOf(item), place]));
  const single = few.flatMap((item, place) => {
    const same = places.get(keyOf(item));
    if (same === undefined || partners.has(same) || !fits(item, many[same]!)) return [place];
    partners.set(same, place);
    return [];
  });
  return single.every((place) => findPartner(place, few, many, fits, partners));
}

/** Searches for an augmenting path. */
function findPartner<Few, Many>(
  place: number,
  few: readonly Few[],
  many: readonly Many[],
  fits: (one: Few, other: Many) => boolean,
  partners: Map<number, number>,
): boolean {
  /** Maps each visited index in `many` to the item that reached it. */
  const triedFor = new Map<number, number>();
  const seekers = [place];
  for (const seeker of seekers) {
    for (const [candidate, item] of many.entries()) {
      if (triedFor.has(candidate) || !fits(few[seeker]!, item)) continue;
      triedFor.set(candidate, seeker);
      const owner = partners.get(candidate);
      if (owner !== undefined) seekers.push(owner);
      else {
        augmentMatching(candidate, triedFor, partners);
        return true;
      }
    }
  }
  return false;
}

/** Reassigns the partners along the augmenting path that ends at `free`. */
function augmentMatching(free: number, triedFor: ReadonlyMap<number, number>, partners: Map<number, number>): void {
  const placesOf = new Map([...partners].map(([place, owner]) => [owner, place]));
  for (let place: number | undefined = free; place !== undefined; ) {
    const seeker = triedFor.get(place)!;
    partners.set(place, seeker);
    place = placesOf.get(seeker);
  }
}
