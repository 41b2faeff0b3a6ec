export { mountDevice, unmount } from './device/mount.ts';
export { PipeReadiness, PollReadiness } from './device/readiness.ts';
export { INIT_FLAG } from './kernel/flags.ts';
export type { MountObserver } from './server/dispatcher.ts';
export { MountServer, type MountServerOptions } from './server/mount-server.ts';
