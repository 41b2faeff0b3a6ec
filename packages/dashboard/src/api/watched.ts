import { useSyncExternalStore } from 'react';

/** A value outside of React that components can follow. */
export class Watched<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };
}

/** A part of the value. The component is drawn again when that part is another. */
export function useWatched<T, Part>(watched: Watched<T>, pick: (value: T) => Part): Part {
  return useSyncExternalStore(watched.subscribe, () => pick(watched.value));
}
