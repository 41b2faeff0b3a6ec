/** A standby site. A change of roles is one step with its way back, so between steps the first cluster is the primary. */
import { command, type Turn } from '../command.ts';
import { expectFiles, expectOptions } from '../compare.ts';
import type { Change } from '../content.ts';
import { eventually, expectThat } from '../fault.ts';
import {
  assume,
  isBlock,
  type Model,
  optionsOf,
  Refusal,
  type Volume,
  volumeNamed,
  volumesNamed,
  without,
} from '../model.ts';
import type { Site } from '../site.ts';
import { writeInto } from './files.ts';
import { applySchedules, runSchedules } from './schedules.ts';

/** What is written while the standby is the primary. */
const NOTE = 'note';

function mirrored(model: Model): Volume[] {
  assume(model.mirrored.length > 0);
  return model.mirrored.map((name) => volumeNamed(model, name));
}

/** Resolves when the copies have all that the primary had at the call. */
export async function untilCopied(primary: Site): Promise<void> {
  const now = new Date().toISOString();
  await eventually('a round of the mirror', async (tell) => {
    const [mirror] = (await primary.status()).mirrors ?? [];
    tell(mirror?.problem);
    return mirror?.volumes.every(({ syncedAt = '' }) => syncedAt > now);
  });
}

/** A copy has its volume's files and options. Its schedules are its own, and until a promotion it can always go to the trash. */
export async function expectCopies(standby: Site, model: Model, isPromoted = false): Promise<void> {
  for (const volume of mirrored(model)) {
    const all = without(optionsOf(model, volume), 'backup-schedule', 'snapshot-schedule');
    const options = isPromoted || all.trash !== 'none' ? all : without(all, 'trash');
    expectOptions(standby, await standby.volume(volume.name), options);
    await expectFiles(standby, { ...volume, isAttached: false });
  }
}

function noteOf({ step }: Model): Required<Change> {
  return { offset: 0, data: { length: 50_000, seed: step } };
}

/** The mirrored volumes that have room for a note whatever they hold. */
function withRoom(model: Model): Volume[] {
  return mirrored(model).filter(({ options }) => options.size !== '500K' && options.inodes !== '1');
}

function addNotes(model: Model): void {
  for (const volume of withRoom(model)) volume.files = { ...volume.files, [NOTE]: [noteOf(model)] };
}

async function writeNotes(site: Site, model: Model): Promise<void> {
  for (const volume of withRoom(model)) {
    if (isBlock(volume)) await site.holdfast(`volume attach ${volume.name}`);
    await writeInto(site, `${volume.name}/${NOTE}`, noteOf(model));
    if (isBlock(volume)) await site.holdfast(`volume detach ${volume.name}`);
  }
}

/** The first cluster becomes the standby, gets the notes, and takes over again. Its worker also makes the backups that are due. */
function applyRoundTrip(model: Model): void {
  assume(mirrored(model).every(({ isAttached }) => !isAttached));
  addNotes(model);
  applySchedules(model);
}

async function switchBack(turn: Turn): Promise<void> {
  const { home, standby } = turn.world;
  await home.withWorker(() => standby.holdfast('mirror demote shop'));
  await runSchedules(turn);
}

/** Promotes the standby behind the primary's back, and writes there. */
async function split({ world: { home, standby }, before, after }: Turn): Promise<void> {
  await untilCopied(home);
  await standby.holdfast('mirror promote shop --force');
  await expectCopies(standby, before, true);
  await writeNotes(standby, after);
}

/** One side gives way as its status says, and must keep the files that it had. */
async function giveWay(site: Site, had: Model): Promise<void> {
  const advice = await site.untilReason('mirror.split-brain');
  const { kept } = await site.follow<{ kept: string }>(advice, 'mirror resync');
  for (const volume of mirrored(had)) await expectFiles(site, volume, kept);
}

export const MIRROR_COMMANDS = [
  command('mirror create shop {options}', {
    weight: 4,
    choose: (choose) => ({ options: choose.volumes().replace(',', ' ') }),
    apply(model, { options }) {
      assume(model.mirrored.length === 0 && model.fires === 0);
      model.mirrored = volumesNamed(model, options.replace(' ', ',')).map(({ name }) => name);
    },
    async run({ world, line }) {
      const { token, addresses } = await world.holdfast<{ token: string; addresses: string[] }>(
        `${line} --interval 2s`,
      );
      await world.startStandby();
      await world.standby.holdfast(`mirror join ${token} --peer ${addresses.join()}`);
    },
  }),

  command('let the standby catch up', {
    weight: 3,
    apply: (model) => void mirrored(model),
    async run({ world, before }) {
      await untilCopied(world.home);
      await expectCopies(world.standby, before);
    },
  }),

  command('kill the standby, and start it', {
    apply: (model) => void mirrored(model),
    async run({ world: { standby } }) {
      await Promise.all([standby.restartWorker(), standby.restartPeer('h1')]);
    },
  }),

  command('on the standby: volume set {volume} size=500M', {
    choose: (choose, model) => ({ volume: choose.one(...model.mirrored) }),
    apply(model, { volume }) {
      assume(model.mirrored.includes(volume));
      throw new Refusal('CONFLICT');
    },
    async run({ world }, { volume }) {
      await untilCopied(world.home);
      await world.standby.holdfast(`volume set ${volume} size=500M`);
    },
  }),

  command('on the standby: mirror drill shop', {
    apply: (model) => void mirrored(model),
    async run({ world: { home, standby }, before }) {
      await untilCopied(home);
      await standby.holdfast('mirror drill shop');
      for (const volume of mirrored(before)) {
        const name = `${volume.name}-drill`;
        await expectFiles(standby, { ...volume, name, isAttached: false });
        await standby.holdfast(`volume rm --force ${name}`);
      }
    },
  }),

  command('switch to the standby, write there, and switch back', {
    apply: applyRoundTrip,
    async run(turn) {
      const { home, standby } = turn.world;
      await home.withWorker(() => home.holdfast('mirror demote shop'));
      await expectCopies(standby, turn.before, true);
      await writeNotes(standby, turn.after);
      await switchBack(turn);
    },
  }),

  command('promote the standby by force, write there, and let the primary give way', {
    apply: applyRoundTrip,
    async run(turn) {
      await split(turn);
      await turn.world.home.withWorker(() => giveWay(turn.world.home, turn.before));
      await switchBack(turn);
    },
  }),

  command('promote the standby by force, write there, and let it give way', {
    apply: (model) => void mirrored(model),
    async run(turn) {
      const { home, standby } = turn.world;
      await split(turn);
      const written = structuredClone(turn.after);
      addNotes(written);
      await giveWay(standby, written);
      await untilCopied(home);
      await expectCopies(standby, turn.before);
      const [mirror] = (await standby.status()).mirrors ?? [];
      expectThat(mirror?.isSplitBrain === false, 'the mirror is still split');
    },
  }),
];
