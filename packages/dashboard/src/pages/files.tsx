/** The files of a snapshot. Their names are hostile text. */
import { bytesText, isMatch } from '@holdfast/protocol/texts';
import { Breadcrumbs, Button, Group, Text, UnstyledButton } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { queryOptions, useMutation, useQuery } from '@tanstack/react-query';
import { File, FileSymlink, Folder, FolderOpen } from 'lucide-react';
import { RestoreFile } from '../actions/snapshot-actions.tsx';
import {
  firstPages,
  navigate,
  presentPath,
  setParameters,
  useOrdinal,
  useParameter,
} from '../api/address.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { notice } from '../api/notice.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Empty, Loaded, Page } from '../parts/layout.tsx';
import { Muted, VolumeLink } from '../parts/marks.tsx';
import { SearchBox, useSearch } from '../parts/search-box.tsx';
import { momentText } from '../parts/texts.ts';

type Entry = Shapes['FileEntry'];
type Step = Pick<Entry, 'name' | 'path'>;
type Place = { name: string; snapshot: string };

/** Milliseconds without a key after which the server is asked to search. */
const TYPING_MS = 300;

function listing(place: Place, query: { path: string; search: string; part: number }) {
  return queryOptions({
    queryKey: ['files', place, query],
    queryFn: ({ signal }) => {
      const params = { path: place, query };
      return ask(api.GET('/ui/volumes/{name}/snapshots/{snapshot}/files', { params, signal }));
    },
    refetchOnWindowFocus: false,
  });
}

/** The entries that fit a search. The browser searches a directory that came whole, and the server a larger one. */
function useEntries(place: Place, path: string, search: string, part: number) {
  const first = useQuery(listing(place, { path, search: '', part: 1 }));
  const [typed] = useDebouncedValue(search, TYPING_MS);
  const isLarge = first.data?.isComplete === false && (search !== '' || part > 1);
  const found = useQuery({
    ...listing(place, { path, search, part }),
    enabled: isLarge && typed === search,
  });
  return isLarge ? found : first;
}

/** Leads through a listing that is too long for one answer. */
function Parts({ part, hasMore }: { part: number; hasMore: boolean }) {
  const go = (to: number) => () => setParameters({ ...firstPages(), 'listing-page': String(to) });
  return (
    <Group px="md" py="xs" gap="xs">
      <Text size="sm" c="dimmed" flex="1 1 16rem">
        This is part {part} of a long list, and only this part is sorted. A search covers the whole
        directory.
      </Text>
      {part > 1 && (
        <Button variant="default" size="xs" onClick={go(part - 1)}>
          Previous part
        </Button>
      )}
      {hasMore && (
        <Button variant="default" size="xs" onClick={go(part + 1)}>
          Next part
        </Button>
      )}
    </Group>
  );
}

/** The directories down to a path, which has one character for each byte. */
function trailOf(path: string): Step[] {
  if (path === '') return [];
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  return path.split('/').map((name, index, all) => ({
    name: decoder.decode(Uint8Array.from(name, (letter) => letter.charCodeAt(0))),
    path: all.slice(0, index + 1).join('/'),
  }));
}

function open(path: string): void {
  navigate(path === '' ? presentPath() : `${presentPath()}?${new URLSearchParams({ path })}`);
}

/** A directory of the snapshot, from its root on. */
export function FilesPage(place: Place) {
  const [path] = useParameter('path');
  const trail = trailOf(path);
  const search = useSearch();
  const [part] = useOrdinal('listing-page');
  const answer = useEntries(place, path, search, part);
  const lead = (
    <>
      The files of <VolumeLink name={place.name} /> as this snapshot has them.
    </>
  );
  return (
    <Page title={`${place.name}@${place.snapshot}`} lead={lead}>
      <div className="panel">
        <Group justify="space-between" p="md" pb={4}>
          <Breadcrumbs style={{ flexWrap: 'wrap' }}>
            {[{ name: place.name, path: '' }, ...trail].map((step) => (
              <UnstyledButton
                key={step.path}
                className="link file-name"
                fz="sm"
                onClick={() => open(step.path)}
              >
                {step.name}
              </UnstyledButton>
            ))}
          </Breadcrumbs>
          <SearchBox label="Search this directory" />
        </Group>
        <Loaded of={answer} isFlush>
          {({ entries, isComplete }) => (
            <>
              {(!isComplete || part > 1) && <Parts part={part} hasMore={!isComplete} />}
              <DataTable
                key={path}
                label="Files"
                rows={entries.filter(({ name }) => isMatch(search, name))}
                keyOf={(entry) => entry.path}
                columns={columnsOf(place, trail)}
                sortedBy="Name"
                empty={
                  <Empty
                    icon={FolderOpen}
                    title={search ? 'No name matches' : 'This directory is empty'}
                  />
                }
              />
            </>
          )}
        </Loaded>
      </div>
    </Page>
  );
}

function columnsOf(place: Place, trail: readonly Step[]): TableColumn<Entry>[] {
  return [
    {
      title: 'Name',
      sortBy: ({ kind, name }) => `${kind === 'directory' ? 'a' : 'b'} ${name}`,
      cell: (entry) => <Name entry={entry} />,
    },
    {
      title: 'Size',
      isNumber: true,
      sortBy: ({ size }) => size,
      cell: ({ kind, size }) => kind === 'file' && bytesText(size),
    },
    {
      title: 'Modified',
      from: 'md',
      isNumber: true,
      sortBy: ({ modifiedMs }) => modifiedMs,
      cell: ({ modifiedMs }) => <Muted>{momentText(modifiedMs)}</Muted>,
    },
    {
      title: '',
      isWide: true,
      cell: (entry) => (
        <>
          {entry.kind === 'file' && <Download place={place} entry={entry} />}
          <RestoreFile place={place} above={trail.map(({ name }) => name)} entry={entry} />
        </>
      ),
    },
  ];
}

function Name({ entry: { kind, name, path, target } }: { entry: Entry }) {
  const isDirectory = kind === 'directory';
  const Icon = isDirectory ? Folder : kind === 'symlink' ? FileSymlink : File;
  return (
    <Group gap="xs" wrap="nowrap">
      <Icon size={16} className="toned" data-tone={isDirectory ? 'accent' : 'neutral'} />
      {isDirectory ? (
        <UnstyledButton className="link file-name" fz="sm" onClick={() => open(path)}>
          {name}
        </UnstyledButton>
      ) : (
        <span className="file-name">{name}</span>
      )}
      {target !== '' && (
        <Muted>
          → <span className="file-name">{target}</span>
        </Muted>
      )}
    </Group>
  );
}

function Download({ place, entry: { path, name } }: { place: Place; entry: Entry }) {
  const { mutate, isPending } = useMutation({
    onError: ({ message }) => notice.set({ text: `Download ${name}: ${message}`, isFailure: true }),
    mutationFn: async () => {
      const request = { params: { path: place }, body: { path } };
      const { ticket } = await ask(
        api.POST('/ui/volumes/{name}/snapshots/{snapshot}/downloads', request),
      );
      Object.assign(document.createElement('a'), {
        href: `ui/downloads/${ticket}`,
        download: '',
      }).click();
    },
  });
  return (
    <Button
      variant="default"
      size="compact-xs"
      h={26}
      aria-label={`Download ${name}`}
      loading={isPending}
      onClick={() => mutate()}
    >
      Download
    </Button>
  );
}
