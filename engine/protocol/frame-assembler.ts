const sizeBytes = 4;
/** A large shared buffer is released after this many consecutive frames that needed little of it. */
const release = { minBytes: 1024 * 1024, usedShare: 1 / 16, frames: 200 };

/** Memory for one frame that is not on the heap. */
export interface FrameBuffer {
  readonly bytes: Uint8Array;
  readonly release: () => void;
}

/** Returns a buffer of exactly this size, or undefined if the frame must use the heap. */
export type AllocateFrame = (sizeBytes: number) => FrameBuffer | undefined;

export interface FrameOptions {
  /**
   * Frames up to this size share one buffer, and are valid only until the next frame starts. The receiver owns all other
   * frames.
   */
  readonly keptBytes?: number | undefined;
  /** Whether a new frame may start. Until then, the last frame's buffer is not overwritten. */
  readonly isExpected?: () => boolean;
  /** A frame in such memory is valid only during its callback, unless that calls `takeAllocated`. */
  readonly allocate?: AllocateFrame | undefined;
}

/**
 * Splits a stream into frames with an int32 size prefix. Its use of the heap follows the bytes received, not the declared size:
 * the buffer starts at the last frame's size and doubles as needed. A frame over `maxBytes` ends the stream.
 */
export class FrameAssembler {
  readonly #maxBytes: number;
  readonly #frame: (bytes: Uint8Array) => void;
  readonly #keptBytes: number;
  readonly #isExpected: () => boolean;
  readonly #allocate: AllocateFrame | undefined;
  #allocated: FrameBuffer | undefined = undefined;
  #size = 0;
  #sizeRead = 0;
  #held = new Uint8Array(0);
  #heldBytes = 0;
  #lastFrameBytes = 0;
  #smallFrameCount = 0;
  /** A buffer that `keepBuffer` has got back. It is released after as many frames as the shared one. */
  #spare: { readonly bytes: Uint8Array<ArrayBuffer>; framesLeft: number } | undefined;

  /** @param frame receives each frame without its size prefix. */
  constructor(maxBytes: number, frame: (bytes: Uint8Array) => void, options: FrameOptions = {}) {
    this.#allocate = options.allocate;
    this.#maxBytes = maxBytes;
    this.#frame = frame;
    this.#keptBytes = options.keptBytes ?? 0;
    this.#isExpected = options.isExpected ?? (() => true);
  }

  /** False: the bytes are not an acceptable frame, and the stream cannot be used any more. */
  take(bytes: Uint8Array): boolean {
    let at = 0;
    while (at < bytes.length) {
      if (this.#sizeRead < sizeBytes) {
        if (this.#sizeRead === 0 && !this.#isExpected()) return false;
        this.#size = (this.#size << 8) | bytes[at++]!;
        this.#sizeRead++;
        if (this.#sizeRead < sizeBytes) continue;
        if (this.#size < sizeBytes || this.#size > this.#maxBytes) return false;
        this.#allocated = this.#allocate?.(this.#size);
      }
      const part = bytes.subarray(at, at + this.#size - this.#heldBytes);
      at += part.length;
      this.#bufferFor(part.length).set(part, this.#heldBytes);
      this.landed(part.length);
    }
    return true;
  }

  /**
   * Returns a buffer for the rest of the current frame, or for at least `minBytes` of it, for a zero-copy read. Null
   * between frames. Report the read with `landed`, and do not call `take` in between.
   */
  receiveBuffer(minBytes: number): Uint8Array | null {
    if (this.#sizeRead < sizeBytes) return null;
    return this.#bufferFor(Math.min(minBytes, this.#size - this.#heldBytes)).subarray(this.#heldBytes, this.#size);
  }

  /** Leaves the frame's allocated memory, if it has any, to the caller, who must call the returned function. */
  takeAllocated(): (() => void) | undefined {
    const release = this.#allocated?.release;
    this.#allocated = undefined;
    return release;
  }

  /** Releases an incomplete frame when the stream has ended. A complete one is in use until its callback returns. */
  close(): void {
    if (this.#sizeRead === sizeBytes) this.takeAllocated()?.();
  }

  /** Leaves the shared buffer to the receiver of the last frame, unless the next frame has already begun. */
  detachBuffer(): void {
    if (this.#sizeRead < sizeBytes) this.#held = new Uint8Array(0);
  }

  /** Like `detachBuffer`. The returned function gives the buffer back, because a large one is expensive to replace. */
  keepBuffer(): () => void {
    if (this.#sizeRead >= sizeBytes) return () => {};
    const bytes = this.#held;
    this.#held = this.#spare?.bytes ?? new Uint8Array(0);
    this.#spare = undefined;
    return () => {
      this.#spare = { bytes, framesLeft: release.frames };
    };
  }

  landed(length: number): void {
    this.#heldBytes += length;
    if (this.#heldBytes === this.#size) this.#complete();
  }

  #bufferFor(bytes: number): Uint8Array {
    if (this.#allocated !== undefined) return this.#allocated.bytes;
    const needed = this.#heldBytes + bytes;
    if (needed <= this.#held.length) return this.#held;
    // A shared buffer may outgrow this frame, or each slightly larger frame would need a new one.
    const maxBytes = Math.max(this.#size, this.#keptBytes);
    const grown = new Uint8Array(Math.min(maxBytes, Math.max(needed, 2 * this.#held.length, this.#lastFrameBytes)));
    grown.set(this.#held.subarray(0, this.#heldBytes));
    this.#held = grown;
    return grown;
  }

  #complete(): void {
    const frame = this.#allocated?.bytes ?? this.#held.subarray(0, this.#heldBytes);
    // The shared buffer must not grow, or stay large, for frames that do not use it.
    this.#lastFrameBytes = this.#allocated === undefined ? this.#heldBytes : 0;
    this.#size = 0;
    this.#sizeRead = 0;
    const { length } = this.#held;
    const isSmall = length > release.minBytes && this.#lastFrameBytes < length * release.usedShare;
    this.#smallFrameCount = isSmall ? this.#smallFrameCount + 1 : 0;
    if (length > this.#keptBytes || this.#smallFrameCount === release.frames) this.#held = new Uint8Array(0);
    if (this.#spare !== undefined && --this.#spare.framesLeft === 0) this.#spare = undefined;
    this.#heldBytes = 0;
    this.#frame(frame);
    this.takeAllocated()?.();
  }
}
