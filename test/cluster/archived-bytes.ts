/** A piece of less than this stays on the disks, and where a mount cuts a file into pieces depends on timing. */
const SMALL_PIECE_BYTES = 64 * 1024;

/** Whether stubs stand for all of `written` bytes that can be archived. */
export function isAllArchived(archived: number | undefined, written: number): boolean {
  return archived !== undefined && archived <= written && written - archived < SMALL_PIECE_BYTES;
}
