/** Says what erasure coding saves for a volume, and what it risks. */
import {
  codeText,
  countText,
  dataPeers,
  type ErasureCode,
  type VolumePolicy,
  widestCode,
  widthOf,
} from '@holdfast/protocol';
import type { CommandContext } from './context.ts';

/** For people. `replicas`: the copies that the parts stand in for. */
function erasureLines(code: ErasureCode, replicas: number): string[] {
  const times = Number((widthOf(code) / code.data).toFixed(2));
  const lost = (hosts: number): string => countText(hosts, 'lost host');
  const copies = replicas - 1 > code.parity ? `, where copies survive ${replicas - 1}` : '';
  return [
    `cold data gets ${codeText(code)} parts on ${widthOf(code)} hosts, and takes ${times} times its size instead of ${replicas}`,
    `it survives ${lost(code.parity)}${copies}; with ${code.parity + 1} lost, it cannot be read`,
    "data is cold after the peers' --compress-after, a week by default; 'holdfast df' shows the progress",
  ];
}

/** Call it after a change that has asked for the option. That has succeeded, so it is no error when the peers cannot be counted. */
export async function tellOfErasure(
  { admin, output }: Pick<CommandContext, 'admin' | 'output'>,
  { erasure }: Partial<VolumePolicy>,
  { replicas }: Pick<VolumePolicy, 'replicas'>,
): Promise<void> {
  if (erasure === undefined) return;
  if (erasure === 0)
    return output.progress(
      "cold data gets its copies again while there is space; see 'holdfast df'",
    );
  const status = await admin('GET /v1/status').catch(() => undefined);
  const code = widestCode(dataPeers(status?.nodes ?? []), erasure);
  for (const line of code === undefined ? [] : erasureLines(code, replicas)) output.progress(line);
}
