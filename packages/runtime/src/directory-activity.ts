/** Tells a worker of changes in a directory, which need not exist yet. See inotify(7). */
import { existsSync, type FSWatcher, watch } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import type { Activity } from './rounds.ts';

/** Of the names in `path`, and of the files that they name. It is not watched while the kernel refuses that, as beyond its limits. */
export function directoryActivity(path: string): Activity {
  let isWatched = false;
  return {
    isWatched: () => isWatched,
    onChange(listener) {
      let watcher: FSWatcher | undefined;
      const giveUp = (): void => {
        isWatched = false;
        watcher?.close();
      };
      // Anew at each event: a directory on the way may have been made, or removed.
      const follow = (): void => {
        giveUp();
        const nearest = nearestThere(path);
        const [next] = relative(nearest, path).split(sep);
        try {
          watcher = watch(nearest, { persistent: false }, (_, name) => {
            if (next !== '' && name !== next && existsSync(nearest)) return;
            follow();
            listener();
          });
          watcher.on('error', () => {
            giveUp();
            listener();
          });
          isWatched = true;
        } catch {
          return; // the worker keeps its pace
        }
        if (nearestThere(path) !== nearest) follow();
      };
      follow();
      return giveUp;
    },
  };
}

function nearestThere(path: string): string {
  return existsSync(path) || dirname(path) === path ? path : nearestThere(dirname(path));
}
