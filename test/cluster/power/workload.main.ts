/**
 * Runs a workload on a disk that writes a trace, and prints its steps as JSON. With FLUSH, which is the JSON of a `Flush`,
 * that flush is taken out of the source while it is loaded.
 * usage: workload.main.ts NAME DIRECTORY TRACE [FLUSH]
 */
import { readFileSync, statSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { History } from './history.ts';
import { type Flush, WORKLOADS } from './workloads.ts';

const [name = '', directory = '', trace = '', flush] = process.argv.slice(2);

function takeOut({ file, text }: Flush): void {
  const target = new URL(`../../../packages/${file}`, import.meta.url);
  const parts = readFileSync(target, 'utf8').split(new RegExp(text));
  if (parts.length !== 2) throw new Error(`'${text}' must be in ${file} exactly once`);
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      return url === target.href ? { ...loaded, source: parts.join('') } : loaded;
    },
  });
}

if (flush !== undefined) takeOut(JSON.parse(flush) as Flush);
const history = new History(() => statSync(trace).size);
await (await WORKLOADS[name]!.load()).run(directory, history);
console.log(JSON.stringify(history.steps));
