/** Links to the dashboards of the other hosts. */
import { Button } from '@mantine/core';
import { ArrowUpRight } from 'lucide-react';
import { type MouseEvent, useEffect } from 'react';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { openOnHost } from '../api/other-host.ts';

/** How far the dashboard's port is behind that of the admin API. */
const PORT_DISTANCE = 3;
const STORED = 'holdfast-other-hosts';

type OtherHost = Pick<Shapes['NodeStatus'], 'name' | 'adminAddress'>;

/** The other hosts that answered at the last status. The browser keeps them for a reload while this host's peer is dead. */
export function useOtherHosts(): readonly OtherHost[] {
  const status = useLive('/v1/status').data;
  const others = status?.nodes
    // The map marks a dead host only after a while, and never without a quorum. Only one that has answered has an epoch.
    .filter(({ number, epoch }) => number !== status.answeredBy && epoch !== undefined)
    .map(({ name, adminAddress }) => ({ name, adminAddress }));
  const text = others && JSON.stringify(others);
  useEffect(() => {
    if (text !== undefined) localStorage.setItem(STORED, text);
  }, [text]);
  return others ?? (JSON.parse(localStorage.getItem(STORED) ?? '[]') as OtherHost[]);
}

function dashboardOf({ adminAddress }: OtherHost): string {
  const address = adminAddress.replace(/\d+$/, (port) => String(Number(port) + PORT_DISTANCE));
  return `${location.protocol}//${address}/`;
}

function moveOver(event: MouseEvent<HTMLAnchorElement>): void {
  event.preventDefault();
  openOnHost(event.currentTarget.origin);
}

/** A button for each, which opens the present page there. */
export function OtherHosts() {
  return useOtherHosts().map((host) => (
    <Button
      key={host.name}
      component="a"
      href={dashboardOf(host)}
      onClick={moveOver}
      variant="default"
      size="xs"
      rightSection={<ArrowUpRight size={14} />}
    >
      Open on {host.name}
    </Button>
  ));
}
