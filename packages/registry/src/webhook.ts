/** The URL to which the cluster posts changes of its health. */
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse } from './results.ts';

const WEBHOOK_URL = /^https?:.{1,2048}$/i;

/** Sets or removes it. The answer is kept, so it says nothing of the URL. */
export function setWebhook(
  records: RegistryRecords,
  { url }: ChangeOf<'set-webhook'>,
): RegistryResult {
  if (typeof url !== 'string' || (url !== '' && !WEBHOOK_URL.test(url)))
    return refuse('BAD_REQUEST', 'a webhook is a URL that begins with https:// or http://');
  const { webhook: _, ...cluster } = records.present;
  records.cluster = cluster;
  records.setCluster(url === '' ? {} : { webhook: url });
  return changed();
}
