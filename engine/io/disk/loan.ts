import { closeDuplicate, duplicateDescriptor } from '../../../native-bindings/descriptors.ts';
import { assert } from '../../base/assert.ts';
import type { LentRange } from '../../base/disk.ts';
import type { Listed } from '../../base/roster.ts';
import type { RealFile } from './real-file.ts';

/** A part of a RealFile that is being sent. */
export class Loan implements LentRange, Listed {
  place = -1;
  fd: number;
  readonly positionBytes: number;
  lengthBytes: number;
  readonly #file: RealFile;
  #isCut = false;
  #onCut: (() => void) | undefined;

  constructor(file: RealFile, positionBytes: number, lengthBytes: number) {
    this.fd = file.fd;
    this.positionBytes = positionBytes;
    this.lengthBytes = lengthBytes;
    this.#file = file;
    file.lent.add(this);
    file.inFlight++;
  }

  whenCut(run: () => void): void {
    if (this.#isCut) run();
    else this.#onCut = run;
  }

  share(): boolean {
    const file = this.#file;
    file.sharedFd ??= duplicateDescriptor(file.fd);
    if (file.sharedFd !== null) this.fd = file.sharedFd;
    return file.sharedFd !== null;
  }

  giveBack(): void {
    const file = this.#file;
    assert(file.lent.delete(this), `a range of ${file.path} is given back twice`);
    this.#onCut = undefined;
    file.inFlight--;
    if (file.lent.size > 0) return;
    if (file.sharedFd !== null) closeDuplicate(file.sharedFd);
    file.sharedFd = null;
    file.owner.lentNoMore(file);
  }

  /** The file is about to be truncated. */
  cutTo(sizeBytes: number): void {
    if (this.#isCut || this.positionBytes + this.lengthBytes <= sizeBytes) return;
    this.#isCut = true;
    this.#onCut?.();
  }
}
