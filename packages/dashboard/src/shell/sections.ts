import {
  Archive,
  ChartPie,
  Database,
  FlaskConical,
  Gauge,
  KeyRound,
  ScrollText,
  Server,
} from 'lucide-react';
import { AccessPage } from '../pages/access.tsx';
import { BackupsPage } from '../pages/backups.tsx';
import { EventsPage } from '../pages/events.tsx';
import { HostsPage } from '../pages/hosts.tsx';
import { OverviewPage } from '../pages/overview.tsx';
import { SpacePage } from '../pages/space.tsx';
import { VolumesPage } from '../pages/volumes.tsx';
import { WhatIfPage } from '../pages/what-if.tsx';

/** The pages of the navigation, in its order. */
export const SECTIONS = [
  { path: '/', label: 'Overview', icon: Gauge, page: OverviewPage },
  { path: '/volumes', label: 'Volumes', icon: Database, page: VolumesPage },
  { path: '/hosts', label: 'Hosts', icon: Server, page: HostsPage },
  { path: '/space', label: 'Space', icon: ChartPie, page: SpacePage },
  { path: '/backups', label: 'Backups', icon: Archive, page: BackupsPage },
  { path: '/events', label: 'Events', icon: ScrollText, page: EventsPage },
  { path: '/what-if', label: 'What if', icon: FlaskConical, page: WhatIfPage },
  { path: '/access', label: 'Access', icon: KeyRound, page: AccessPage },
] as const;
