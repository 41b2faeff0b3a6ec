export type { IncompleteVolume, VolumeBackend, VolumeInfo } from './backend.ts';
export { DriverMetrics } from './metrics.ts';
export { startVolumeDriver } from './start.ts';
