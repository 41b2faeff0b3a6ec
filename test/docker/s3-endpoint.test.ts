// @module-tag long
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { follow } from '../guides/follow.ts';
import { standInImage } from '../guides/prepare.ts';
import { install, onFreshHosts, pathOf } from '../guides/ways.ts';

const RCLONE = 'rclone=1.73';

/** A bucket of the page's server on a host, as rclone's own client names it. */
const bucketAt = (host: number): string =>
  `":s3,provider=Rclone,access_key_id=shop,secret_access_key=secret,endpoint='http://10.77.0.${host}:9100':photos"`;

it('the guide to an S3 endpoint works, also for an upload in parts, and not without the secret', {
  timeout: 900_000,
}, async (context) => {
  const lack = lacksConda(RCLONE);
  context.skip(lack !== undefined, lack);
  const rclone = join(await condaPrograms(RCLONE), 'rclone');
  await onFreshHosts('container', 3, async (lab) => {
    const printed = async (script: string): Promise<string> =>
      (await lab.host(3).exec(['sh', '-ec', script], { timeoutMs: 200_000 })).stdout;
    // rclone needs the loader, of which ldd does not tell. Any other program brings that.
    await standInImage(
      lab,
      'rclone/rclone:1.76',
      { programs: [rclone, '/usr/bin/env'] },
      `ENTRYPOINT ["${rclone}"]\n`,
    );
    await install(lab, 'container');

    await follow(lab, pathOf('s3-endpoint'));

    const inParts = '--s3-use-multipart-uploads=true --s3-upload-cutoff 5M --s3-chunk-size 5M';
    await printed('head -c 22M /dev/urandom >/opt/large');
    await printed(`${rclone} copy ${inParts} /opt/large ${bucketAt(1)}/deep/er`);
    await printed('cmp /opt/large /mnt/cluster/objects/photos/deep/er/large');
    await printed(`${rclone} cat ${bucketAt(2)}/deep/er/large | cmp /opt/large`);
    await printed(`${rclone} deletefile ${bucketAt(1)}/cat.jpg`);
    expect(await printed(`${rclone} lsf -R --files-only ${bucketAt(2)}`)).toBe('deep/er/large\n');
    const wrong =
      'curl -K /opt/s3.curl --user shop:wrong http://10.77.0.1:9100/photos/deep/er/large';
    await expect(printed(wrong)).rejects.toThrow(/error: 403/);
  });
});
