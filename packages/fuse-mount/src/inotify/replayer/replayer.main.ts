/**
 * The replayer of a mount daemon. Its arguments are the mountpoint and its device. It makes the calls that may wait for the
 * daemon, which could not end while one of its own threads did. It ends with its standard input.
 */
import { createInterface } from 'node:readline';
import { REPLAYER_TITLE, type ReplayerAnswer, type ReplayerCall } from './calls.ts';
import { MountCalls } from './mount-calls.ts';
import { ProcSearch } from './proc-search.ts';

const [mountpoint = '', device = ''] = process.argv.slice(2);
process.title = REPLAYER_TITLE;
const mountCalls = new MountCalls(mountpoint);
const search = new ProcSearch(device);

function answerTo(call: ReplayerCall): ReplayerAnswer {
  if (call.call === 'mounted-names') return { names: search.mountedNames() };
  if (call.call === 'release') {
    mountCalls.release();
    return {};
  }
  if (call.call !== 'watches') return mountCalls.make(call);
  const before = process.threadCpuUsage();
  const handles = search.watches(call.threads);
  const { user, system } = process.threadCpuUsage(before);
  return { ...(handles && { handles }), costMs: (user + system) / 1000 };
}

createInterface(process.stdin).on('line', (line) => {
  process.stdout.write(`${JSON.stringify(answerTo(JSON.parse(line) as ReplayerCall))}\n`);
});
