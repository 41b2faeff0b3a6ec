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
  history[replace ? 'replaceState' : 'pushState'](null, '', `#${to}`);
  dispatchEvent(new HashChangeEvent('hashchange'));
}

/** For the router. Its own hook would put the parameters before '#', where they outlast their page. */
export function useAddress(): [string, typeof navigate] {
  return [useSyncExternalStore(subscribe, presentPath), navigate];
}
useAddress.hrefs = (href: string): string => `#${href}`;

/** A parameter of the page, '' when it is absent, and what changes it without a step in the history. */
export function useParameter(name: string): [string, (value: string) => void] {
  const set = (value: string): void => {
    const all = parameters();
    if (value === '') all.delete(name);
    else all.set(name, value);
    navigate(all.size === 0 ? presentPath() : `${presentPath()}?${all}`, { replace: true });
  };
  return [useSyncExternalStore(subscribe, () => parameters().get(name) ?? ''), set];
}
