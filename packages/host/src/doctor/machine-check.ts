/** Checks that this machine can mount, and that the data directory has space. */

import { accessSync, constants, existsSync, statfsSync } from 'node:fs';
import { release } from 'node:os';
import { isMember } from '@holdfast/data-directory/names';
import { bytesText, describeFailure } from '@holdfast/protocol';
import { refuseNonMember } from '../data-directory.ts';
import { type Finding, finding } from './finding.ts';

/** Bytes that a data directory should have free. */
const FREE_BYTES_MIN = 5 * 2 ** 30;
const NODE_MAJOR_MIN = 26;
/** The first in which files can be mapped though they bypass the page cache. */
const LINUX_ADVISED = '6.6';

/** Whether this machine can mount. */
export function checkMachine(): Finding[] {
  const major = Number(process.versions.node.split('.')[0]);
  return [
    finding(
      'Node.js',
      major >= NODE_MAJOR_MIN,
      process.version,
      `${process.version}; run 'npm run setup' for ${NODE_MAJOR_MIN}`,
    ),
    checkKernel(release()),
    finding(
      'root',
      process.getuid?.() === 0,
      'running as root',
      'not root; mounting needs it: use sudo',
    ),
    finding(
      '/dev/fuse',
      usable('/dev/fuse'),
      'can be opened',
      "missing or closed; run 'modprobe fuse', or give the container --device /dev/fuse",
    ),
  ];
}

/** Never fails: older kernels work. `version`: as `uname -r` prints it. */
export function checkKernel(version: string): Finding {
  const isOld = version.localeCompare(LINUX_ADVISED, 'en', { numeric: true }) < 0;
  const advice = `before ${LINUX_ADVISED}, programs can read zeros past the end of a file while another host truncates it; see "Kernels" in docs/reference/posix.md`;
  return { check: 'Linux', ok: true, message: isOld ? `${version}; ${advice}` : version };
}

/** Whether the data directory belongs to a cluster and has space. */
export async function checkData(directory: string): Promise<Finding[]> {
  const member = isMember(directory);
  const why = member ? '' : await refuseNonMember(directory).catch(describeFailure);
  const findings = [finding('membership', member, `identity in ${directory}`, why)];
  if (existsSync(directory)) {
    const { bavail, bsize } = statfsSync(directory);
    const free = bavail * bsize;
    findings.push(
      finding(
        'free space',
        free >= FREE_BYTES_MIN,
        `${bytesText(free)} free`,
        `only ${bytesText(free)} free in ${directory}; give it ${bytesText(FREE_BYTES_MIN)} or more`,
      ),
    );
  }
  return findings;
}

function usable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
