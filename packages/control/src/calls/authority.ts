/** Answers the calls about the certificate authority. */
import type { AuthorityReplacement } from '../access/authority.ts';
import type { HandlersOf } from './handlers.ts';

/** See AUTHORITY_CALLS. */
export function authorityHandlers(
  replacement: Pick<AuthorityReplacement, 'ask'>,
): HandlersOf<'authority'> {
  return {
    showAuthority: () => replacement.ask({}),
    replaceAuthority: (begin) => replacement.ask({ begin }),
  };
}
