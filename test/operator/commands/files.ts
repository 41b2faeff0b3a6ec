/** What programs do to the files of a volume. */
import { constants } from 'node:fs';
import { mkdir, open, rename, rm, truncate } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Chooser } from '../chooser.ts';
import { command, type Turn } from '../command.ts';
import { bytesIn, type Change, dataOf, type Files, sizeOf } from '../content.ts';
import { Failure, patiently } from '../fault.ts';
import { assume, existing, isBlock, type Model, refuseIf, volumeNamed } from '../model.ts';
import type { Site } from '../site.ts';

const PATHS = ['one', 'two', 'dir/three'];
/** Kept with the metadata, packed with others, in one chunk, and in several. Three of the largest fit into any block volume. */
const SIZES = ['100B', '40K', '700K', '700K', '3M'];
const OFFSETS = ['0B', '0B', '30K', '1M'];

/** Writes through the mount, and syncs. Throws Failure if the volume is full. */
export async function writeInto(site: Site, file: string, { offset, data }: Required<Change>) {
  const path = site.host.path(file);
  try {
    await mkdir(dirname(path), { recursive: true });
    await using handle = await open(path, constants.O_CREAT | constants.O_WRONLY);
    const bytes = dataOf(data);
    for (let done = 0; done < bytes.length;)
      done += (await handle.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
    await handle.sync();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code === 'ENOSPC' ? new Failure({ code, message }) : error;
  }
}

function changeOf(words: Record<'offset' | 'size' | 'seed', string>): Required<Change> {
  const data = { length: bytesIn(words.size), seed: Number(words.seed) };
  return { offset: bytesIn(words.offset), data };
}

function bytesAtMost(files: Files): number {
  return Object.values(files).reduce((sum, changes) => sum + sizeOf(changes), 0);
}

/** A volume whose files a program changes. A block volume is attached for that, and stays so. */
function inUse(model: Model, name: string) {
  const volume = volumeNamed(model, name);
  volume.isAttached ||= isBlock(volume);
  return volume;
}

async function mounted({ world, before }: Turn, name: string): Promise<Site> {
  const volume = volumeNamed(before, name);
  if (isBlock(volume) && !volume.isAttached) await world.holdfast(`volume attach ${name}`);
  return world.home;
}

function someFile(choose: Chooser): { volume: string; path: string } {
  const { name, files } = choose.volume();
  return { volume: name, path: choose.one(...Object.keys(files)) };
}

function withoutFile(files: Files, path: string): Files {
  const { [path]: removed, ...others } = files;
  assume(removed);
  return others;
}

export const FILE_COMMANDS = [
  command('write {size} of data {seed} at {offset} of {volume}:{path}', {
    weight: 15,
    isRepeatable: true,
    choose: (choose) => ({
      size: choose.one(...SIZES),
      seed: choose.seed(),
      offset: choose.one(...OFFSETS),
      volume: choose.volume().name,
      path: choose.one(...PATHS),
    }),
    apply(model, words) {
      const volume = inUse(model, words.volume);
      const { size, inodes } = volume.options;
      const earlier = volume.files[words.path];
      refuseIf(!earlier && (inodes === '1' || bytesIn(words.size) > bytesIn(size)), 'ENOSPC');
      volume.files = { ...volume.files, [words.path]: [...(earlier ?? []), changeOf(words)] };
      assume(bytesAtMost(volume.files) <= bytesIn(size));
    },
    async run(turn, words) {
      const site = await mounted(turn, words.volume);
      const file = `${words.volume}/${words.path}`;
      const write = () => writeInto(site, file, changeOf(words));
      // The space of a removed file takes some seconds to count as free.
      if (!turn.isRefused) return patiently('the space', write, ({ code }) => code === 'ENOSPC');
      return write().finally(() => rm(site.host.path(file), { force: true }));
    },
  }),

  command('truncate {volume}:{path} to {size}', {
    weight: 0.6,
    choose: (choose) => ({ ...someFile(choose), size: choose.one('0B', '20K', '600K') }),
    apply(model, { volume: name, path, size }) {
      const volume = inUse(model, name);
      const changes = existing(volume.files[path]);
      assume(bytesIn(size) < sizeOf(changes));
      volume.files = { ...volume.files, [path]: [...changes, { offset: bytesIn(size) }] };
    },
    run: async (turn, { volume, path, size }) =>
      truncate((await mounted(turn, volume)).host.path(volume, path), bytesIn(size)),
  }),

  command('move {volume}:{path} to {other}', {
    weight: 0.6,
    choose: (choose) => ({ ...someFile(choose), other: choose.one('one', 'two') }),
    apply(model, { volume: name, path, other }) {
      const volume = inUse(model, name);
      assume(path !== other);
      volume.files = { ...withoutFile(volume.files, path), [other]: existing(volume.files[path]) };
    },
    async run(turn, { volume, path, other }) {
      const { host } = await mounted(turn, volume);
      await rename(host.path(volume, path), host.path(volume, other));
    },
  }),

  command('remove {volume}:{path}', {
    weight: 0.6,
    choose: someFile,
    apply(model, { volume: name, path }) {
      const volume = inUse(model, name);
      volume.files = withoutFile(volume.files, path);
    },
    run: async (turn, { volume, path }) =>
      rm((await mounted(turn, volume)).host.path(volume, path)),
  }),
];
