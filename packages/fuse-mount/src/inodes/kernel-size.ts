/**
 * What is known of the size that the kernel has for an open file (`i_size`). Other hosts change the file without telling it, and
 * it places RWF_APPEND and crops mapped pages by that size.
 */
export class KernelSize {
  /** The kernel's size is at least this many bytes. */
  atLeast = 0;
  /** Its size in bytes, unless it has ignored a reply. Undefined after a restart of the daemon. */
  likely: number | undefined;
  /** The epoch of the write delegation under which it was the file's. Only this host changes the file during that epoch. */
  #rightInEpoch: number | undefined;

  /** Whether the kernel has the file's size for as long as the write delegation of this epoch lasts. */
  isRightIn(epoch: number | undefined): boolean {
    return epoch !== undefined && epoch === this.#rightInEpoch;
  }

  /** Records the file's own size, and the epoch of the write delegation under which it was found. */
  compare(size: number, epoch: number | undefined): void {
    this.likely ??= size;
    if (this.likely === size) this.#rightInEpoch = epoch;
  }

  /** Records a size that the kernel gets in a reply, or sets by itself. */
  told(size: number): void {
    this.atLeast = Math.min(this.atLeast, size);
    this.likely = size;
  }

  /** Records that the kernel makes its size at least `end`, as it does after a write. */
  reached(end: number): void {
    this.atLeast = Math.max(this.atLeast, end);
    if (this.likely !== undefined) this.likely = Math.max(this.likely, end);
  }

  /** Records that a read of pages has met the end of the file, to which the kernel then lowers its size. */
  endsAt(end: number): void {
    if (end < (this.likely ?? this.atLeast)) this.told(end);
  }
}
