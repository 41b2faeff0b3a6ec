/**
 * Loaded before programs (`NODE_OPTIONS=--import …`): mount daemons take from the kernel only what Linux TEST_LINUX
 * offered, such as 6.1. The kernel itself behaves as its own version does.
 */
import type { INIT_FLAG } from '@holdfast/fuse-mount';

const SINCE: readonly (readonly [string, keyof typeof INIT_FLAG])[] = [
  ['5.11', 'handleKillPrivilegesV2'],
  ['5.14', 'setxattrExtended'],
  ['6.6', 'directIoAllowMmap'],
  ['6.9', 'resend'],
  ['6.12', 'allowIdMaps'],
  ['7.4', 'syncfs'],
];

const version = process.env['TEST_LINUX'];
if (version !== undefined && process.argv[1]?.endsWith('fuse-mount/src/main.ts') === true) {
  const { INIT_FLAG: flags, MountServer } = await import('@holdfast/fuse-mount');
  const later = SINCE.filter(
    ([since]) => since.localeCompare(version, 'en', { numeric: true }) > 0,
  );
  const withoutFlags = later.reduce((all, [, name]) => all | flags[name], 0n);
  const start = MountServer.start.bind(MountServer);
  MountServer.start = (options) => start({ ...options, withoutFlags });
}
