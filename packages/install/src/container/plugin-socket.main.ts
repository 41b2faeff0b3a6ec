/** Started first in the managed plugin, whose socket Docker needs before the host is in a cluster; docker/plugin/config.json names it. */

import { rmSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { DriverFront } from '@holdfast/volume-driver/front';

const FOLDER = '/run/docker/plugins';

const front = new DriverFront({
  driverPath: `${FOLDER}/holdfast.sock`,
  engineSocket: '/host/run/docker.sock',
  stateDirectories: [`${FOLDER}/holdfast.d`, '/var/lib/holdfast/volume-driver'],
});
rmSync(`${FOLDER}/first.sock`, { force: true });
await front.listen(`${FOLDER}/first.sock`);
flushCompileCache(); // this process never ends in order, which is when Node.js would do it
