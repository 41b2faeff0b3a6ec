/** Asks the cluster itself, where the stream may be some seconds behind. */
import { api, ask, type Shapes } from './client.ts';

/** All volumes. Throws unless a quorum confirms the answer. */
export async function volumesNow(): Promise<readonly Shapes['Volume'][]> {
  const { volumes, isCurrent } = await ask(api.GET('/v1/volumes'));
  if (!isCurrent) throw new Error('no quorum confirms which volumes there are');
  return volumes;
}

/** The volume of this name, if there is one. Throws likewise. */
export async function volumeNow(name: string): Promise<Shapes['Volume'] | undefined> {
  return (await volumesNow()).find((one) => one.name === name);
}

/** The mirror of this name, if there is one. */
export async function mirrorNow(name: string): Promise<Shapes['Mirror'] | undefined> {
  return (await ask(api.GET('/v1/mirrors'))).mirrors.find((one) => one.name === name);
}

/** The snapshots of a volume, oldest first. With `since`, those that were taken from that generation on. */
export async function snapshotsNow(volume: string, since = 0): Promise<Shapes['Snapshot'][]> {
  const params = { path: { volume } };
  const { snapshots } = await ask(api.GET('/v1/volumes/{volume}/snapshots', { params }));
  return snapshots.filter(({ generation }) => generation >= since);
}
