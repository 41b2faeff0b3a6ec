/** Has the kernel kill other processes first when memory runs out: all containers wait for storage that was killed. */
import { readFileSync, writeFileSync } from 'node:fs';

/** See proc_pid_oom_score_adj(5). */
const PATH = '/proc/self/oom_score_adj';
/** As in packaging/systemd/holdfast.service. */
const SCORE = -900;

/**
 * Covers this process and those that it starts. A score that somebody has set stays. Returns false if the kernel refuses,
 * which it does without CAP_SYS_RESOURCE.
 */
export function avoidOomKiller(): boolean {
  try {
    if (Number(readFileSync(PATH, 'utf8')) === 0) writeFileSync(PATH, String(SCORE));
    return true;
  } catch {
    return false;
  }
}
