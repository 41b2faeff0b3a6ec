/** A directory of the host becomes a volume, in passes. */
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { command } from '../command.ts';
import { contentOf, type Files } from '../content.ts';
import { addVolume, assume, optionsIn, volumeNamed } from '../model.ts';

/** What the directory has in the first pass. Its paths are those of other commands, so some are rewritten and some removed. */
const EARLIER: Files = {
  one: [{ offset: 0, data: { length: 700 * 1024, seed: 1 } }],
  'dir/three': [{ offset: 0, data: { length: 100, seed: 2 } }],
  'gone/four': [],
};

/** The directory itself stays, or it would be another source. */
async function fill(directory: string, files: Files): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const name of await readdir(directory)) await rm(join(directory, name), { recursive: true });
  for (const [path, changes] of Object.entries(files)) {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await writeFile(join(directory, path), contentOf(changes));
  }
}

export const MOVE_COMMANDS = [
  command('move a directory in as {name}, while it gets the files of {volume} {options}', {
    weight: 2,
    isRepeatable: true,
    choose(choose, { volumes }) {
      assume(volumes.length < 4);
      const options = choose.one('', '--size=100M', '--type=block --size=32M');
      return { name: choose.freeName(), volume: choose.volume().name, options };
    },
    apply(model, { name, volume, options }) {
      const { files } = volumeNamed(model, volume);
      addVolume(model, { name, options: optionsIn(options), files });
    },
    async run({ world, after }, { name, options }) {
      const directory = world.scratch(`moved-${after.step}`);
      const pass = `volume move-in ${name} ${directory} --engine '' ${options}`;
      await fill(directory, EARLIER);
      await world.holdfast(pass);
      await world.expectRefusal(`snapshot create ${name}@early`, 'CONFLICT');
      await fill(directory, volumeNamed(after, name).files);
      await world.holdfast(`${pass} --finish`);
    },
  }),
];
