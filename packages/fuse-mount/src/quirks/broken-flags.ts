/** Features that some kernels offer though they do not work there. */
import { existsSync, readFileSync } from 'node:fs';
import { release } from 'node:os';
import { INIT_FLAG } from '../kernel/flags.ts';

/** The first release of each series with commit 9511176bbaee. Before it, stores to a mapping of a direct file are never written back. */
const MAPS_DIRECT_FILES_FROM: Readonly<Record<string, number>> = { '6.6': 24, '6.7': 12, '6.8': 3 };
/** Ubuntu calls all its kernels X.Y.0. The last word here is the release that they are made from. */
const UBUNTU_SIGNATURE = '/proc/version_signature';

/** The INIT flags that a kernel must not be believed. `version` is its release, or Ubuntu's signature. */
export function brokenFlagsOf(version: string): bigint {
  const [, series = '', patch] = /(?:^|\s)(\d+\.\d+)\.(\d+)\S*\s*$/.exec(version) ?? [];
  return Number(patch) < (MAPS_DIRECT_FILES_FROM[series] ?? 0) ? INIT_FLAG.directIoAllowMmap : 0n;
}

/** Those of the running kernel. */
export function brokenFlags(): bigint {
  const isUbuntu = existsSync(UBUNTU_SIGNATURE);
  return brokenFlagsOf(isUbuntu ? readFileSync(UBUNTU_SIGNATURE, 'utf8') : release());
}
