/** What a cluster must hold after some commands, going by the manual. It is plain data, and shares no code with the product. Pure. */
import type { Files } from './content.ts';

/** Hosts of a seed that uses erasure coding: enough for the widest code. */
export const CODED_PEERS = 6;

/** The options that the operator sets, with the values of a volume that was given none. */
export const DEFAULT_OPTIONS = {
  type: 'file',
  size: 'none',
  inodes: 'none',
  replicas: '3',
  access: 'many',
  consistency: 'strict',
  class: 'auto',
  iops: 'none',
  bandwidth: 'none',
  trash: '7d',
  group: 'none',
  'snapshot-schedule': 'none',
  'backup-schedule': 'none',
  'backup-period': 'none',
};

/** Options as they are written in commands. */
export type Options = Readonly<Partial<Record<keyof typeof DEFAULT_OPTIONS, string>>>;

export const SCHEDULES = ['snapshot-schedule', 'backup-schedule'] as const;

/** Stands for the snapshot in which the last rollback or restore has kept a volume. Older ones may expire. */
export const KEPT = '$kept';

export interface Snapshot {
  readonly name: string;
  /** The step that took it. Those of a group share it. */
  readonly step: number;
  readonly files: Files;
  /** The volume's option at that time. */
  readonly size: string | undefined;
}

export interface Volume {
  /** Stays when the name changes, and through a rebuild. */
  readonly id: string;
  name: string;
  /** Its own. A schedule that is absent comes from {@link Model.defaults}. */
  options: Options;
  files: Files;
  snapshots: Snapshot[];
  isAttached: boolean;
  /** It is a clone, or was cloned. */
  isShared?: true;
  /** The id of the backup that it was last restored from. */
  origin?: string;
}

export interface Backup {
  readonly id: string;
  readonly step: number;
  /** See {@link Model.fires}. */
  readonly cluster: number;
  /** As it was, with the schedules that it followed as its own. */
  readonly volume: Readonly<Pick<Volume, 'id' | 'name' | 'options' | 'files'>>;
  /** The ids of all backups of its instant, if it is one of several. */
  readonly group?: readonly string[];
}

export interface Model {
  /** How many commands were given. */
  step: number;
  /** How many clusters have burnt before this one. */
  fires: number;
  /** Commands are given on the first. */
  hosts: string[];
  /** The host that was killed, and is not back. */
  down?: string | undefined;
  /** Whether each host has an HDD beside its first disk. */
  hasDisks: boolean;
  volumes: Volume[];
  /** Those removed last come last. */
  trash: Volume[];
  /** The schedules of the pattern `*`. */
  defaults: Options;
  hasRepository: boolean;
  /** Oldest first. */
  backups: Backup[];
  /** The settings that the last scheduled backups have saved in the repository. */
  saved?: Pick<Model, 'step' | 'volumes' | 'defaults'> | undefined;
  /** The names of the volumes that the standby copies. */
  mirrored: string[];
}

/** A new cluster. */
export function emptyModel(peers: number): Model {
  return {
    step: 0,
    fires: 0,
    hosts: Array.from({ length: peers }, (_, index) => `h${index + 1}`),
    hasDisks: false,
    volumes: [],
    trash: [],
    defaults: {},
    hasRepository: false,
    backups: [],
    mirrored: [],
  };
}

/** The product must refuse the command with this code of docs/reference/errors.md, and change nothing. */
export class Refusal extends Error {
  readonly code: string;

  constructor(code: string) {
    super(code);
    this.code = code;
  }
}

/** The command makes no sense now, or the manual leaves its result open. It is not given. */
export class Inapplicable extends Error {}

/** Throws {@link Refusal}. */
export function refuseIf(condition: boolean, code: string): void {
  if (condition) throw new Refusal(code);
}

/** Throws {@link Inapplicable}. */
export function assume(condition: unknown): asserts condition {
  if (!condition) throw new Inapplicable('an assumption of the operator does not hold');
}

/** Throws {@link Inapplicable} if there is no such thing. */
export function existing<T>(value: T | undefined): T {
  assume(value !== undefined);
  return value;
}

export function hasVolume({ volumes }: Model, name: string): boolean {
  return volumes.some((volume) => volume.name === name);
}

export function volumeNamed({ volumes }: Model, name: string): Volume {
  return existing(volumes.find((volume) => volume.name === name));
}

/** The volumes that `a`, `a,b` or `--group=shop` means. */
export function volumesNamed(model: Model, names: string): Volume[] {
  const [, group] = names.split('--group=');
  if (group === undefined) return names.split(',').map((name) => volumeNamed(model, name));
  const members = model.volumes.filter(({ options }) => options.group === group);
  assume(members.length > 1);
  return members;
}

export function snapshotNamed({ snapshots }: Volume, name: string): Snapshot | undefined {
  return snapshots.find((snapshot) => snapshot.name === name);
}

/** The backup that `$a~1` stands for: the one before the newest of a volume that was called `a`. */
export function backupNamed({ backups }: Model, label: string): Backup {
  const [name, age] = label.slice(1).split('~');
  return existing(backups.filter(({ volume }) => volume.name === name).at(-1 - Number(age)));
}

export function isBlock({ options }: Pick<Volume, 'options'>): boolean {
  return options.type === 'block';
}

/** What holds for a volume: its own options, and the defaults for the rest. */
export function optionsOf({ defaults }: Model, volume: Volume): typeof DEFAULT_OPTIONS {
  const ofType = isBlock(volume) && { access: 'single' };
  return { ...DEFAULT_OPTIONS, ...ofType, ...defaults, ...volume.options };
}

/** Reads `--size=8M --class=hdd`, or the same without dashes. */
export function optionsIn(text: string): Options {
  const pairs = text.matchAll(/(?:--)?([\w-]+)=(?:'([^']*)'|(\S+))/g);
  return Object.fromEntries(pairs.map(([, name, quoted, plain]) => [name, quoted ?? plain]));
}

export function setOptions(volume: Volume, options: Options): void {
  volume.options = { ...volume.options, ...options };
}

export function without(options: Options, ...names: readonly (keyof Options)[]): Options {
  const entries = Object.entries(options);
  return Object.fromEntries(entries.filter(([name]) => !names.some((one) => one === name)));
}

/** Adds a volume under a name that is free. */
export function addVolume(
  model: Model,
  made: Pick<Volume, 'name' | 'options' | 'files' | 'origin' | 'isShared'>,
): void {
  assume(!hasVolume(model, made.name));
  const id = `${made.name}/${model.step}`;
  model.volumes.push({ ...made, id, snapshots: [], isAttached: false });
}

export function removeSnapshot(volume: Volume, name: string): void {
  volume.snapshots = volume.snapshots.filter((snapshot) => snapshot.name !== name);
}

export function addSnapshot({ step }: Model, volume: Volume, name: string): void {
  removeSnapshot(volume, name);
  volume.snapshots.push({ name, step, files: volume.files, size: volume.options.size });
}

/** Backs volumes up at one instant. */
export function addBackups(model: Model, volumes: readonly Volume[]): void {
  const { step, fires: cluster } = model;
  const idOf = ({ name }: Volume): string => `${name}/${step}`;
  const group = volumes.length > 1 && { group: volumes.map(idOf) };
  for (const volume of volumes) {
    const { id, name, files } = volume;
    const chosen = { ...model.defaults, ...volume.options };
    const options = without(chosen, ...SCHEDULES.filter((kind) => chosen[kind] === 'none'));
    const saved = { id, name, files, options };
    model.backups.push({ id: idOf(volume), step, cluster, volume: saved, ...group });
  }
}
