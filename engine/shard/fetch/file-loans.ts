import type { LentRange } from '../../base/disk.ts';
import { fetchEntry } from '../../base/fetch-entry.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { getWide, putWide } from '../../base/words.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Link, Mesh } from '../../threads/mesh.ts';

/** A file region that another thread has pinned for this one. */
class BorrowedRange implements LentRange {
  readonly fd: number;
  readonly positionBytes: number;
  lengthBytes: number;
  readonly giveBack: () => void;
  private isCut = false;
  private onCut: (() => void) | undefined;

  constructor(words: Int32Array, at: number, giveBack: () => void) {
    this.fd = words[at + fetchEntry.loanDescriptor]!;
    this.positionBytes = getWide(words, at + fetchEntry.loanPosition);
    this.lengthBytes = words[at + fetchEntry.length]!;
    this.giveBack = giveBack;
  }

  whenCut(run: () => void): void {
    if (this.isCut) run();
    else this.onCut = run;
  }

  cut(): void {
    this.isCut = true;
    this.onCut?.();
  }
}

/**
 * Shares pinned file regions between shards, so that `sendfile` works whichever thread owns a partition. A region stays
 * pinned until the sending shard releases it or dies.
 */
export class FileLoans {
  private readonly mesh: Mesh;
  private readonly lent = new FreshMap<number, { readonly link: Link; readonly range: LentRange }>();
  /** By owning thread, then by region id. */
  private readonly borrowed = new Map<Link, FreshMap<number, BorrowedRange>>();
  /** Regions that were truncated while their fetch still waited for other shards. */
  private readonly truncatedEarly = new Set<string>();
  private lastLoan = 0;

  constructor(mesh: Mesh) {
    this.mesh = mesh;
    mesh.handle(kind.loanReturned, (_link, words, position) => this.end(words[position + descriptorWord.argument]!));
    mesh.handle(kind.loanTruncated, (link, words, position) => {
      const loan = words[position + descriptorWord.argument]!;
      const range = this.borrowed.get(link)?.get(loan);
      if (range !== undefined) range.cut();
      else this.truncatedEarly.add(`${link.thread}/${loan}`);
    });
  }

  /** The regions that this shard has pinned for others, and others for it. */
  get size(): number {
    return this.borrowed.values().reduce((sum, loans) => sum + loans.size, this.lent.size);
  }

  /** Writes the region into an entry of the peer's list. The region must be shared. */
  lend(link: Link, at: number, range: LentRange): void {
    if (link.isDead) {
      range.giveBack();
      return;
    }
    const loan = (this.lastLoan % 0x7fffffff) + 1;
    this.lastLoan = loan;
    this.lent.set(loan, { link, range });
    link.arenaWords[at + fetchEntry.loan] = loan;
    link.arenaWords[at + fetchEntry.loanDescriptor] = range.fd;
    putWide(link.arenaWords, at + fetchEntry.loanPosition, range.positionBytes);
    range.whenCut(() => this.mesh.sendSmall(link, kind.loanTruncated, loan));
  }

  borrow(link: Link, words: Int32Array, at: number): LentRange {
    const loan = words[at + fetchEntry.loan]!;
    const loans = this.borrowed.get(link) ?? new FreshMap<number, BorrowedRange>();
    const range = new BorrowedRange(words, at, () => {
      loans.delete(loan);
      if (!link.isDead) this.mesh.sendSmall(link, kind.loanReturned, loan);
    });
    loans.set(loan, range);
    if (this.truncatedEarly.size > 0 && this.truncatedEarly.delete(`${link.thread}/${loan}`)) range.cut();
    if (!link.isDead) this.borrowed.set(link, loans);
    return range;
  }

  /** The regions that the dead thread pinned stay valid, because its shared descriptors are not closed. */
  failPeer(dead: Link): void {
    this.borrowed.delete(dead);
    for (const [loan, { link }] of this.lent.entries()) if (link === dead) this.end(loan);
  }

  private end(loan: number): void {
    const { range } = this.lent.get(loan)!;
    this.lent.delete(loan);
    range.giveBack();
  }
}
