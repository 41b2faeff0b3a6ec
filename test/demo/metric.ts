/** Reads a metric of a process on this machine. */
import { get } from 'node:http';

/** Sum of the samples of a name, which may have labels; 0 when there are none. */
export async function metricAt(socketPath: string, name: string): Promise<number> {
  const text = await new Promise<string>((resolve, reject) => {
    get({ socketPath, path: '/metrics' }, (response) => {
      response.setEncoding('utf8');
      response.toArray().then((parts) => resolve(parts.join('')), reject);
    }).on('error', reject);
  });
  return text
    .split('\n')
    .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
    .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
}
