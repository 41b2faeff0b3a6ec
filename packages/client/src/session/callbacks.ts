/** Handles a leader's callbacks to this session, and replies with the outcome. */
import {
  HoldfastError,
  type SessionId,
  type SessionNotice,
  type ShardId,
} from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import type { ClusterFileSystem } from '../file-system/cluster-file-system.ts';
import type { WriteBack } from '../write-back/write-back.ts';

interface ClientParts {
  readonly cluster: Pick<Cluster, 'callLeader'>;
  readonly fileSystem: ClusterFileSystem | undefined;
  readonly writeBack: WriteBack | undefined;
}

/** Replies to a notice that has a question. Outages are ignored, because the shard asks again. */
export async function answerLeader(
  told: { readonly shard: ShardId; readonly session: SessionId; readonly notice: SessionNotice },
  parts: ClientParts,
): Promise<void> {
  const { shard, session, notice } = told;
  if (!('question' in notice)) return;
  try {
    const isUsed = await isStillUsed(notice, parts);
    const answer = { shard, session, question: notice.question, isUsed };
    await parts.cluster.callLeader(shard, 'meta.answer', answer);
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
  }
}

async function isStillUsed(
  notice: Extract<SessionNotice, { question: string }>,
  { fileSystem, writeBack }: ClientParts,
): Promise<boolean> {
  const { volume } = notice;
  switch (notice.notice) {
    case 'volume-wanted':
      return notice.isAttached || (await fileSystem?.leaving.leave(volume)) === true;
    case 'confirm-locks':
      await fileSystem?.lockWanted({ volume, ino: notice.ino });
      await writeBack?.sync(volume);
      return false;
  }
}
