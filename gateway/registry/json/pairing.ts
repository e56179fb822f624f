/**
 * Whether each of `few` can have one of `many` for itself. Pairs that `isLikely` are tried first, so that equal lists
 * need no more comparisons than items.
 */
export function canPair<Few, Many>(
  few: readonly Few[],
  many: readonly Many[],
  fits: (one: Few, other: Many) => boolean,
  keyOf: (item: Few | Many) => string,
): boolean {
  /** By the place of an item of `many`, the place of its partner. */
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

/** Others give up their partners if they can have another one. */
function findPartner<Few, Many>(
  place: number,
  few: readonly Few[],
  many: readonly Many[],
  fits: (one: Few, other: Many) => boolean,
  partners: Map<number, number>,
): boolean {
  /** For each place of `many` that was tried, for which item. */
  const triedFor = new Map<number, number>();
  const seekers = [place];
  for (const seeker of seekers) {
    for (const [candidate, item] of many.entries()) {
      if (triedFor.has(candidate) || !fits(few[seeker]!, item)) continue;
      triedFor.set(candidate, seeker);
      const owner = partners.get(candidate);
      if (owner !== undefined) seekers.push(owner);
      else {
        moveAlong(candidate, triedFor, partners);
        return true;
      }
    }
  }
  return false;
}

/** Gives the free place to the last seeker, the seeker's place to the one before, and so on. */
function moveAlong(free: number, triedFor: ReadonlyMap<number, number>, partners: Map<number, number>): void {
  const placesOf = new Map([...partners].map(([place, owner]) => [owner, place]));
  for (let place: number | undefined = free; place !== undefined; ) {
    const seeker = triedFor.get(place)!;
    partners.set(place, seeker);
    place = placesOf.get(seeker);
  }
}
