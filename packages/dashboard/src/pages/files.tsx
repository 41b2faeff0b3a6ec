/** The files of a snapshot. Their names are hostile text. */
import { bytesText } from '@holdfast/protocol/texts';
import { Box, Breadcrumbs, Button, Group, UnstyledButton } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { File, FileSymlink, Folder, FolderOpen } from 'lucide-react';
import { notice } from '../actions/action.tsx';
import { RestoreFile } from '../actions/snapshot-actions.tsx';
import { navigate, presentPath, useParameter } from '../api/address.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Empty, Loaded, Page, Problem } from '../parts/layout.tsx';
import { Muted, VolumeLink } from '../parts/marks.tsx';
import { isMatch, SearchBox, useSearch } from '../parts/search-box.tsx';
import { momentText } from '../parts/texts.ts';

type Entry = Shapes['FileEntry'];
type Step = Pick<Entry, 'name' | 'path'>;
type Place = { name: string; snapshot: string };

function listDirectory(place: Place, path: string, signal: AbortSignal) {
  const params = { path: place, query: { path } };
  return ask(api.GET('/ui/volumes/{name}/snapshots/{snapshot}/files', { params, signal }));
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
  const listing = useQuery({
    queryKey: ['files', place, path],
    queryFn: ({ signal }) => listDirectory(place, path, signal),
    refetchOnWindowFocus: false,
  });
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
        <Loaded of={listing} isFlush>
          {({ entries, isComplete }) => (
            <>
              {!isComplete && (
                <Box p="md">
                  <Problem tone="warning">{`only ${entries.length} entries are listed; restore the whole directory to get the others`}</Problem>
                </Box>
              )}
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
