/** Finds the steps that bring brokers to their shares. */
import { type Imbalance, measures } from './model.ts';
import { firstOfLeader, type Holder, isWorthPassing, type Piece } from './scales.ts';

/** Each round looks at every broker in every measure. Few are needed; the limit bounds the time of a plan. */
const maxRounds = 40;
/** What a move costs besides its bytes, so that one move of a gigabyte wins over a thousand of a megabyte. */
const overheadBytes = 1e6;
/** After so many partitions in a row that do not help, a search skips one more each time. */
const missesPerSkip = 32;
/** A partition that may not go to the broker at all says less about those that follow. */
const misfitPart = 0.5;
/** Exchanges are searched among so many partitions on each side, with so many brokers. */
const exchangeSample = 48;
const exchangePartners = 6;
/** Partitions that differ by a smaller part do not change places: the next measurement may show them the other way round. */
const minDifference = 0.2;

/** A change of leader copies nothing, so it is tried first. */
type Means = 'lead' | 'copy';

export function evenOut(members: readonly Holder[]): void {
  for (let round = 0; round < maxRounds; round++) {
    let steps = 0;
    for (const measure of measures.keys()) {
      const mender = new Mender(members, measure);
      const worstFirst = members.toSorted((a, b) => Math.abs(b.level(measure)) - Math.abs(a.level(measure)));
      for (const holder of worstFirst) mender.mend(holder);
      steps += mender.steps;
    }
    if (steps === 0) return;
  }
}

export function imbalanceOf({ broker, load, aims, startLoad }: Holder, measure: number): Imbalance {
  return {
    kind: 'imbalance',
    broker: broker.id,
    measure: measures[measure],
    load: load[measure],
    share: aims[measure].share,
    isAfterMoves: load[measure] !== startLoad[measure],
  };
}

/** How far the search in the partitions of one broker has come. */
interface Search {
  readonly from: Holder;
  readonly to: Holder;
  readonly pieces: readonly Piece[];
  at: number;
}

/** Optimizes one measure, in one round. */
class Mender {
  steps = 0;
  private readonly members: readonly Holder[];
  private readonly measure: number;
  private readonly sorted = { lead: new Map<Holder, Piece[]>(), copy: new Map<Holder, Piece[]>() };
  private readonly passed = new Float64Array(measures.length);

  constructor(members: readonly Holder[], measure: number) {
    this.members = members;
    this.measure = measure;
  }

  mend(holder: Holder): void {
    const { measure } = this;
    for (const means of measure >= firstOfLeader ? (['lead', 'copy'] as const) : (['copy'] as const)) {
      if (holder.isTolerated(measure)) return;
      const cause = imbalanceOf(holder, measure);
      const side = holder.side(measure);
      this.passSingly(holder, side, means, cause);
      while (!holder.isTolerated(measure) && this.exchangeOnce(holder, side, means, cause));
    }
  }

  /** Passes partitions between the broker and the one furthest on the other side, until it is near its share. */
  private passSingly(holder: Holder, side: number, means: Means, cause: Imbalance): void {
    const { measure } = this;
    const searches = new Map<Holder, Search>();
    const partners = new Set(this.members);
    while (holder.side(measure) === side) {
      let partner = holder;
      for (const each of partners) if (side * each.level(measure) < side * partner.level(measure)) partner = each;
      if (partner === holder) return;
      const [from, to] = side > 0 ? [holder, partner] : [partner, holder];
      const search = searches.get(partner) ?? { from, to, pieces: this.bestFirst(from, means), at: 0 };
      searches.set(partner, search);
      const piece = this.next(search, means);
      if (piece === null) partners.delete(partner);
      else {
        piece.pass(from, to, cause);
        this.steps++;
      }
    }
  }

  private next(search: Search, means: Means): Piece | null {
    const { from, to, pieces } = search;
    for (let misses = 0; search.at < pieces.length; ) {
      const piece = pieces[search.at++];
      if (fits(piece, from, to, means)) {
        piece.addPassed(this.passed.fill(0), from, to, 1);
        if (this.passed[this.measure] > 0 && isWorthPassing(this.passed, from, to)) return piece;
        misses++;
      } else if (means === 'copy') misses += misfitPart;
      search.at += Math.floor(misses / missesPerSkip);
    }
    return null;
  }

  /** Where each single step would upset another measure, a heavy partition changes places with a light one. */
  private exchangeOnce(holder: Holder, side: number, means: Means, cause: Imbalance): boolean {
    const { measure } = this;
    if (holder.side(measure) !== side) return false;
    const partners = this.members
      .filter((each) => side * each.level(measure) < side * holder.level(measure))
      .sort((a, b) => side * (a.level(measure) - b.level(measure)));
    for (const partner of partners.slice(0, exchangePartners)) {
      const [from, to] = side > 0 ? [holder, partner] : [partner, holder];
      const pair = this.cheapestPair(from, to, means);
      if (pair === null) continue;
      pair[0].pass(from, to, cause);
      pair[1].pass(to, from, { kind: 'exchange', partner: pair[0].of });
      this.steps++;
      return true;
    }
    return false;
  }

  /** The way back may always be a change of leader, which costs nothing. */
  private cheapestPair(from: Holder, to: Holder, means: Means): readonly [Piece, Piece] | null {
    const { passed, measure } = this;
    const lights = sample(this.bestFirst(to, 'lead'), (piece) => fits(piece, to, from, 'lead'));
    if (means === 'copy') lights.push(...sample(this.bestFirst(to, means), (piece) => fits(piece, to, from, means)));
    let best: readonly [Piece, Piece] | null = null;
    let bestBytes = Number.POSITIVE_INFINITY;
    for (const heavy of sample(this.bestFirst(from, means), (piece) => fits(piece, from, to, means))) {
      for (const light of lights) {
        const bytes = bytesToPass(heavy, to) + bytesToPass(light, from);
        if (bytes >= bestBytes) continue;
        heavy.addPassed(passed.fill(0), from, to, 1);
        light.addPassed(passed, to, from, -1);
        if (passed[measure] <= minDifference * heavy.weights[measure]) continue;
        if (isWorthPassing(passed, from, to)) [best, bestBytes] = [[heavy, light], bytes];
      }
    }
    return best;
  }

  /** The partitions that a broker had when it was first asked, by the load that they take away for each byte copied. */
  private bestFirst(holder: Holder, means: Means): Piece[] {
    const known = this.sorted[means].get(holder);
    if (known !== undefined) return known;
    const { measure } = this;
    const needsLead = means === 'lead' || measure >= firstOfLeader;
    const worth = ({ weights, of }: Piece): number =>
      weights[measure] / (means === 'lead' ? 1 : of.sizeBytes + overheadBytes);
    const pieces = [...holder.pieces].filter(({ isWell, holders }) => isWell && (!needsLead || holders[0] === holder));
    const sorted = pieces
      .map((piece) => ({ piece, worth: worth(piece), index: piece.index }))
      .sort((a, b) => b.worth - a.worth || a.index - b.index)
      .map(({ piece }) => piece);
    this.sorted[means].set(holder, sorted);
    return sorted;
  }
}

function fits(piece: Piece, from: Holder, to: Holder, means: Means): boolean {
  return piece.holders.includes(to) === (means === 'lead') && piece.mayPass(from, to);
}

function bytesToPass(piece: Piece, to: Holder): number {
  return piece.holders.includes(to) ? 0 : piece.of.sizeBytes + overheadBytes;
}

/** Pieces from all over the list: in each stretch of it, the first that is wanted among a few. */
function sample(pieces: readonly Piece[], isWanted: (piece: Piece) => boolean): Piece[] {
  const stretch = Math.ceil(pieces.length / exchangeSample);
  const found: Piece[] = [];
  for (let at = 0; at < pieces.length; at += stretch) {
    const piece = pieces.slice(at, at + Math.min(stretch, exchangeSample)).find(isWanted);
    if (piece !== undefined) found.push(piece);
  }
  return found;
}
