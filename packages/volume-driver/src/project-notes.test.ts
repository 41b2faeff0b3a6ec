import { HoldfastError } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { expect, it, onTestFinished } from 'vitest';
import { ProjectNotes } from './project-notes.ts';
import { MemoryBackend } from './testing/memory-backend.ts';

it("notes the projects of the driver's volumes, also when the cluster and the engine do not answer at first", async () => {
  const backend = new MemoryBackend();
  for (const name of ['shop_db', 'cache']) await backend.create(name, {});
  let asks = 0;
  backend.notesProjects = () => asks++ > 0;
  const Mounts = [
    { Name: 'shop_db', Driver: 'holdfast:latest' },
    { Name: 'cache', Driver: 'local' },
  ];
  let calls = 0;
  const call = async (_method: string, path: string): Promise<unknown> => {
    if (calls++ === 0) throw new HoldfastError('UNREACHABLE');
    return path === '/volumes'
      ? {}
      : [{ Labels: { 'com.docker.compose.project': 'shop' }, Mounts }];
  };
  const notes = new ProjectNotes({
    engine: { call },
    driverName: 'holdfast',
    backend,
    workers: new Workers(),
  });
  onTestFinished(() => notes.close());
  notes.start();
  notes.request();
  const projects = async () => (await backend.list()).map((volume) => volume.projects);
  await expect.poll(projects).toEqual([['shop'], undefined]);
});
