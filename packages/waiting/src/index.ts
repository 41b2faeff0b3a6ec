export { BoundedWait } from './bounded-wait.ts';
export { Budget, forEachOf, Pace } from './budget.ts';
export { Deadlines } from './deadlines.ts';
export { followLeader, type LeaderSearch } from './follow-leader.ts';
export { pause, withDeadline } from './pause.ts';
export { Rounds } from './rounds.ts';
export { sharingRuns } from './shared-runs.ts';
export { SilentPeers } from './silent-peers.ts';
export { interruptible, unlessAborted } from './unless-aborted.ts';
