import { TextInput } from '@mantine/core';
import { Search } from 'lucide-react';
import { useParameter } from '../api/address.ts';

/** What the page is searched for. */
export function useSearch(): string {
  return useParameter('search')[0];
}

/** A field that narrows the lists of a page down. */
export function SearchBox({ label }: { label: string }) {
  const [value, set] = useParameter('search');
  return (
    <TextInput
      type="search"
      aria-label={label}
      placeholder={label}
      w={{ base: '100%', xs: 320 }}
      leftSection={<Search size={15} />}
      value={value}
      onChange={(event) => set(event.currentTarget.value)}
    />
  );
}

/** Whether one of the texts has what was searched for, in any case. */
export function isMatch(search: string, ...texts: readonly (string | undefined)[]): boolean {
  const wanted = search.trim().toLowerCase();
  return texts.some((text) => text?.toLowerCase().includes(wanted));
}
