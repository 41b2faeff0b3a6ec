/** Runs on a host of the lab: `make DIRECTORY` fills it with all that a file system may hold, `differ A B` compares two. */
import { isDeepStrictEqual } from 'node:util';
import { DirectorySource } from '@holdfast/file-tree';
import { makeSampleTree } from '../trees/sample-tree.ts';
import { seeTree } from '../trees/whole-tree.ts';

const [what, first = '', second = ''] = process.argv.slice(2);
if (what === 'make') makeSampleTree(first);
else {
  const [one, other] = [
    await seeTree(new DirectorySource(first)),
    await seeTree(new DirectorySource(second)),
  ];
  const paths = [...new Set([...one.keys(), ...other.keys()])];
  const differing = paths.filter((path) => !isDeepStrictEqual(one.get(path), other.get(path)));
  console.log(JSON.stringify({ entries: one.size, differing }));
}
