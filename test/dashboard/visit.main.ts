/** `visit.main.ts LINK`: asks for what a browser would, and prints the status of each answer as JSON. */
import process from 'node:process';

const link = new URL(process.argv[2] ?? '');
const ask = (path: string, init?: RequestInit): Promise<Response> =>
  fetch(new URL(path, link), init);
const signIn = (): Promise<Response> =>
  ask('/ui/sessions', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ code: /code=([^&]+)/.exec(link.hash)?.[1] }),
  });

const page = await ask('/');
const script = await ask(/src="([^"]+\.js)"/.exec(await page.text())?.[1] ?? 'no-script');
await script.arrayBuffer();
const { key } = (await (await signIn()).json()) as { key: string };
console.log(
  JSON.stringify({
    page: page.status,
    script: script.status,
    withoutKey: (await ask('/v1/status')).status,
    withKey: (await ask('/v1/status', { headers: { authorization: `Bearer ${key}` } })).status,
    again: (await signIn()).status,
  }),
);
