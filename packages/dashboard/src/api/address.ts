/** The place of the user, kept behind '#' as PATH?PARAMETERS. So Back, a reload and a copied link all find it again. */
import { useSyncExternalStore } from 'react';

function subscribe(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

/** The path of the page that is shown. */
export function presentPath(): string {
  return `/${location.hash.replace(/^#?\/?/, '').replace(/\?.*/s, '')}`;
}

function parameters(): URLSearchParams {
  return new URLSearchParams(/\?.*/s.exec(location.hash)?.[0]);
}

/** Goes to a path with its parameters. With `replace`, Back passes over the place that is left. */
export function navigate(to: string, { replace = false } = {}): void {
  const isSame = location.hash === `#${to}`;
  history[replace || isSame ? 'replaceState' : 'pushState'](null, '', `#${to}`);
  dispatchEvent(new HashChangeEvent('hashchange'));
}

/** For the router. Its own hook would put the parameters before '#', where they outlast their page. */
export function useAddress(): [string, typeof navigate] {
  return [useSyncExternalStore(subscribe, presentPath), navigate];
}
useAddress.hrefs = (href: string): string => `#${href}`;

/** The path of the page that is shown, with its parameters. */
export function presentPlace(): string {
  return placeWith(parameters());
}

function placeWith(all: URLSearchParams): string {
  return all.size === 0 ? presentPath() : `${presentPath()}?${all}`;
}

/** Changes the parameters of the page, without a step in the history. '' removes one. */
export function setParameters(changes: Readonly<Record<string, string>>): void {
  const all = Object.entries({ ...Object.fromEntries(parameters()), ...changes });
  navigate(placeWith(new URLSearchParams(all.filter(([, value]) => value !== ''))), {
    replace: true,
  });
}

/** The changes that take each list of the page back to its beginning. Their parameters end in 'page'. */
export function firstPages(): Record<string, string> {
  const names = [...parameters().keys()].filter((name) => name.endsWith('page'));
  return Object.fromEntries(names.map((name) => [name, '']));
}

/** A parameter of the page, '' when it is absent, and what changes it. */
export function useParameter(name: string): [string, (value: string) => void] {
  const value = useSyncExternalStore(subscribe, () => parameters().get(name) ?? '');
  return [value, (to) => setParameters({ [name]: to })];
}

/** The same for a whole number from 1 on, such as that of a page. */
export function useOrdinal(name: string): [number, (value: number) => void] {
  const [text, set] = useParameter(name);
  return [/^[1-9]\d{0,8}$/.test(text) ? Number(text) : 1, (to) => set(to === 1 ? '' : String(to))];
}
