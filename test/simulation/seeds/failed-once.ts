/**
 * Seeds that ever showed a fault; run with every change. What a seed means changes with the simulator, so
 * each fault also has a test of its own beside the code it was in. Only added to.
 */
export const FAILED_ONCE: readonly number[] = [
  // A new member whose first probe was lost was never asked again while proposals were refused.
  222, 258,
  // A torn write left entries of a term that the hard state did not know: refused as corrupt.
  1671,
  // A lost state was replaced by one whose last entry was not durable here yet: refused as corrupt after a crash.
  750,
];

/** The same with the fault `lost-writes`. */
export const FAILED_ONCE_WITH_LOST_WRITES: readonly number[] = [
  // A heartbeat from before the lost write made the log count as whole: the next ones stopped the replica.
  432, 985,
];
