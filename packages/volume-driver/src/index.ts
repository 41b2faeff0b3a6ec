export type { IncompleteVolume, VolumeBackend, VolumeInfo } from './backend.ts';
export type { FencedVolume } from './fenced-containers.ts';
export { DriverMetrics } from './metrics.ts';
export { startVolumeDriver } from './start.ts';
