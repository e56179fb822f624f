import type { LentRange } from '../../base/disk.ts';
import { fetchEntry } from '../../base/fetch-entry.ts';
import { FreshMap } from '../../base/fresh-map.ts';
import { getWide, putWide } from '../../base/words.ts';
import { descriptorWord } from '../../ring/layout.ts';
import { kind } from '../../threads/kinds.ts';
import type { Link, Mesh } from '../../threads/mesh.ts';

/** A range of a file that another thread has lent to this one. */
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
 * Lends ranges of this shard's files to the shards that send them, and borrows those of others, so that `sendfile`
 * works whichever thread owns a partition. A loan lasts until its borrower gives it back or dies.
 */
export class FileLoans {
  private readonly mesh: Mesh;
  private readonly lent = new FreshMap<number, { readonly link: Link; readonly range: LentRange }>();
  /** By lender, then by the number of the loan. */
  private readonly borrowed = new Map<Link, FreshMap<number, BorrowedRange>>();
  /** Loans that were truncated while their fetch still waited for other shards. */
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

  /** The loans that this shard has given and taken. */
  get size(): number {
    return this.borrowed.values().reduce((sum, loans) => sum + loans.size, this.lent.size);
  }

  /** Writes the loan into an entry of the borrower's list. The range must be shared. */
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

  /** What the dead thread has lent stays valid: nobody closes its shared descriptors. */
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
