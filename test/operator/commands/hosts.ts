/** Kills between commands, hosts that are away or replaced, and their disks. */
import type { ShownForecast } from '@holdfast/api/shapes/forecast';
import type { TierBytes } from '@holdfast/protocol';
import { command } from '../command.ts';
import { eventually, expectThat } from '../fault.ts';
import { assume, existing, type Model, setOptions, volumeNamed } from '../model.ts';

/** The processes that can be killed without taking the quorum along. */
export function victimsOf({ hosts, down }: Model): string[] {
  return ['mount', 'driver', ...(down === undefined ? hosts : [])];
}

export const KILL_COMMANDS = [
  command('kill {victim}, and start it', {
    weight: 1.5,
    choose: (choose, model) => ({ victim: choose.one(...victimsOf(model)) }),
    apply: (model, { victim }) => assume(victimsOf(model).includes(victim)),
    run: ({ world }, { victim }) => world.home.restart(victim),
  }),
];

export const HOST_COMMANDS = [
  // All later steps hold the forecast to its word.
  command('ask what if {host} died, and kill it', {
    weight: 1.5,
    choose: (choose, { hosts }) => ({ host: choose.one(...hosts.slice(1)) }),
    apply(model, { host }) {
      assume(model.down === undefined && model.hosts.includes(host, 1));
      model.down = host;
    },
    async run({ world: { home } }, { host }) {
      await home.untilWhole();
      const { keepsWorking, volumes } = await home.holdfast<ShownForecast>(
        `what-if --without ${host}`,
      );
      expectThat(keepsWorking, `what-if foretells harm: ${JSON.stringify(volumes)}`);
      const flattered = volumes.find(({ copies, copiesLeft }) => copiesLeft >= copies);
      expectThat(!flattered, `what-if says that '${flattered?.name}' would keep all its copies`);
      await home.peer(host).killNode();
    },
  }),

  command('start the host that is down', {
    apply(model) {
      assume(model.down);
      model.down = undefined;
    },
    run: ({ world, before }) => world.home.restart(existing(before.down)),
  }),

  command('replace the host that is down', {
    apply(model) {
      assume(model.down && !model.hasDisks);
      const newest = Number(model.hosts.at(-1)?.slice(1));
      model.hosts = [...model.hosts.filter((host) => host !== model.down), `h${newest + 1}`];
      model.down = undefined;
    },
    async run({ world: { home }, before }) {
      await home.untilReason('peer.down');
      await home.replace(existing(before.down));
      await home.untilWhole();
    },
  }),
];

export const TIER_COMMANDS = [
  command('give each host an HDD', {
    weight: 4,
    apply(model) {
      assume(!model.hasDisks && model.down === undefined);
      model.hasDisks = true;
    },
    run: ({ world, before }) => Promise.all(before.hosts.map((host) => world.home.addDisk(host))),
  }),

  command('volume set {volume} class={tier}', {
    weight: 2,
    choose: (choose) => ({ volume: choose.volume().name, tier: choose.one('hdd', 'hdd', 'ssd') }),
    apply(model, { volume: name, tier }) {
      assume(model.hasDisks);
      const volume = volumeNamed(model, name);
      setOptions(volume, { class: tier });
    },
  }),

  command('let the data of {volume} move to the HDDs', {
    weight: 3,
    choose: (choose) => ({ volume: choose.volume().name }),
    apply(model, { volume: name }) {
      const { options, isShared } = volumeNamed(model, name);
      // Data that clones share gets the fastest of their classes.
      assume(options.class === 'hdd' && !isShared && model.hasDisks && model.down === undefined);
    },
    run: ({ world: { home } }, { volume }) =>
      eventually(`the move of '${volume}'`, async (tell) => {
        const tiers = await home.get<TierBytes>(`/v1/volumes/${volume}/tiers`);
        tell(JSON.stringify(tiers));
        return tiers.ssd === 0;
      }),
  }),
];
