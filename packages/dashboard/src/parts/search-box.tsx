import { TextInput } from '@mantine/core';
import { Search } from 'lucide-react';
import { firstPages, setParameters, useParameter } from '../api/address.ts';

/** What the page is searched for. */
export function useSearch(): string {
  return useParameter('search')[0];
}

/** A field that narrows the lists of a page down. */
export function SearchBox({ label }: { label: string }) {
  const value = useSearch();
  return (
    <TextInput
      type="search"
      aria-label={label}
      placeholder={label}
      w={{ base: '100%', xs: 320 }}
      leftSection={<Search size={15} />}
      value={value}
      onChange={(event) => setParameters({ ...firstPages(), search: event.currentTarget.value })}
    />
  );
}
