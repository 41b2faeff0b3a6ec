/** Cold data becomes parts, and copies again. All later steps read it in whichever form it has by then. */
import type { TierBytes } from '@holdfast/protocol';
import { command } from '../command.ts';
import { eventually } from '../fault.ts';
import { assume, CODED_PEERS, type Model, refuseIf, type Volume, volumeNamed } from '../model.ts';

function checkOption(model: Model, name: string, hosts: string): void {
  assume(model.hosts.length === CODED_PEERS);
  refuseIf(Number(hosts) >= Number(volumeNamed(model, name).options.replicas ?? 3), 'BAD_REQUEST');
}

/** Whether a file was last written with many bytes that cannot be compressed. */
function hasNoise({ files }: Volume): boolean {
  const last = Object.values(files).flatMap((changes) => changes.at(-1)?.data ?? []);
  return last.some(({ length, seed }) => length >= 2 ** 19 && seed % 3 !== 0);
}

export const ERASURE_COMMANDS = [
  command('volume set {volume} erasure={hosts}', {
    weight: 3,
    choose: (choose) => ({ volume: choose.volume().name, hosts: choose.one('1', '2', 'none') }),
    apply: (model, { volume, hosts }) => checkOption(model, volume, hosts),
  }),

  command('let {volume} be converted to erasure={hosts}', {
    weight: 6,
    choose: (choose) => ({
      volume: choose.volume(hasNoise).name,
      hosts: choose.one('1', '2', '2'),
    }),
    apply(model, { volume: name, hosts }) {
      const volume = volumeNamed(model, name);
      // What clones share has copies while one of them wants those.
      assume(hasNoise(volume) && !volume.isShared && model.down === undefined);
      checkOption(model, name, hosts);
    },
    async run({ world }, { volume, hosts }) {
      await world.holdfast(`volume set ${volume} erasure=${hosts}`);
      await eventually(`the parts of '${volume}'`, async (tell) => {
        const tiers = await world.home.get<TierBytes>(`/v1/volumes/${volume}/tiers`);
        tell(JSON.stringify(tiers));
        return tiers.coded > 0;
      });
    },
  }),
];
