/** Makes repositories, and prepares them for being known by name. */
import { initRepository, type Repository } from '@holdfast/backup';
import { codeOf } from '@holdfast/protocol';
import { newPassword } from './password.ts';
import { explained, type RepositoryPlace, storeOf, unlockAt } from './repository-place.ts';

/** Makes an empty repository. Throws EEXIST, BAD_CONFIG, and the store's errors. */
export async function initAt(at: RepositoryPlace): Promise<Repository> {
  try {
    return await initRepository({ store: storeOf(at), password: newPassword(at) });
  } catch (error) {
    throw explained(error, { repo: at.place });
  }
}

/**
 * The repository at a place, and the password that opens it. It is opened before the cluster gets to know it, or a
 * wrong password would come to light at night. `mayMake`: one is made if there is none. Throws like {@link unlockAt}.
 */
export async function openOrInit(
  at: RepositoryPlace,
  mayMake: boolean,
  opening: Parameters<typeof unlockAt>[1],
): Promise<{ readonly repository: Repository; readonly id: string; readonly password: string }> {
  const { repository, password } = await unlockAt(at, opening).catch(async (error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND' || !mayMake) throw error;
    return { repository: await initAt(at), password: at.password };
  });
  return { repository, id: repository.config.id, password };
}
