/** Operations on extended attributes (xattr(7)). */
import { aclBitOf, codeOf, HoldfastError, LIMITS, type RequestContext } from '@holdfast/protocol';
import { CAPABILITY, callerOf } from '../device/caller.ts';
import { REPLY_HEADER_BYTES } from '../kernel/abi.ts';
import { encodeLength, encodeNames } from '../kernel/encode.ts';
import { XATTR_FLAG } from '../kernel/flags.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { done, type HandlerTable, type MountState } from './handler.ts';

type Xattrs = 'getxattr' | 'setxattr' | 'listxattr' | 'removexattr';

const NAMESPACES = ['user.', 'trusted.', 'security.', 'system.'];
const SELINUX_LABEL = 'security.selinux';

/** Handlers of extended attributes. */
export const XATTR_HANDLERS: HandlerTable<Xattrs> = {
  getxattr: async ({ name, length }, request, state) => {
    requireServed(name, state);
    const get = (): Promise<Uint8Array> => state.fileSystem.getXattr(request.node, name, request);
    const isAcl = aclBitOf(name) !== 0;
    const asking = isAcl ? state.invalidator.askingAcl(request.node, get) : get();
    const data = await (name === SELINUX_LABEL ? asking.catch(refuseLabel) : asking);
    if (length === 0) return encodeLength(data.length);
    if (data.length > length) throw new HoldfastError('ERANGE');
    return { data: [data] };
  },

  setxattr: async ({ name, value, flags, killSetGroup }, request, state) => {
    requireServed(name, state);
    requireNamespace(name);
    if (value.length > LIMITS.xattrValueBytesMax) throw new HoldfastError('E2BIG');
    const options = { mode: setMode(flags), ...(killSetGroup && { killSetGroup }) };
    await change(name, request, state, (context) =>
      state.fileSystem.setXattr(request.node, name, value, options, context),
    );
    return done();
  },

  listxattr: async ({ length }, request, { fileSystem, hasAcls }) => {
    const names = visibleTo(request, await fileSystem.listXattrs(request.node, request));
    const reply = encodeNames(names.filter((name) => hasAcls || aclBitOf(name) === 0));
    const bytes = reply.length - REPLY_HEADER_BYTES;
    if (length === 0) return encodeLength(bytes);
    if (bytes > length) throw new HoldfastError('ERANGE');
    return reply;
  },

  removexattr: async ({ name }, request, state) => {
    requireServed(name, state);
    await change(name, request, state, (context) =>
      state.fileSystem.removeXattr(request.node, name, context),
    ).catch((error: unknown) => {
      // As on ext4, removing an ACL that is not there succeeds. The kernel also sends this when an empty one is set.
      if (aclBitOf(name) === 0 || codeOf(error) !== 'ENODATA') throw error;
    });
    return done();
  },
};

/**
 * GNU `ls -l` asks each file for its label, until a file system says that it has none. The kernel caches no such answer:
 * docs/decisions/0026-ls-asks-less.md.
 */
function refuseLabel(error: unknown): never {
  throw codeOf(error) === 'ENODATA' ? new HoldfastError('ENOTSUP') : error;
}

/** Only the owner may change an ACL. */
function change(
  name: string,
  request: PendingRequest,
  { ownerRights }: MountState,
  act: (context: RequestContext) => Promise<void>,
): Promise<void> {
  return aclBitOf(name) === 0 ? act(request) : ownerRights.change(request, act);
}

/** Hides `trusted.` attributes from callers without CAP_SYS_ADMIN, who cannot read them: `cp -a` would fail on their names. */
function visibleTo({ pid }: PendingRequest, names: readonly string[]): readonly string[] {
  const others = names.filter((name) => !name.startsWith('trusted.'));
  if (others.length === names.length) return names;
  return callerOf(pid)?.isCapable(CAPABILITY.sysAdmin, 0) === false ? others : names;
}

/**
 * Refuses `system.` attributes other than ACLs. They have a meaning to the file system, so storing one without obeying it would
 * mislead.
 */
function requireServed(name: string, { hasAcls }: MountState): void {
  if (name.startsWith('system.') && !(hasAcls && aclBitOf(name) !== 0)) {
    throw new HoldfastError('ENOTSUP', `extended attribute ${name} has no meaning here`);
  }
}

/**
 * For other names the kernel checks only the mode, so anybody could put them on any symbolic link or sticky directory.
 * Those that a volume has already can still be read and removed.
 */
function requireNamespace(name: string): void {
  if (NAMESPACES.includes(name)) throw new HoldfastError('EINVAL', `no name after ${name}`);
  if (!NAMESPACES.some((namespace) => name.startsWith(namespace))) {
    throw new HoldfastError('ENOTSUP', `extended attribute ${name} is in no known namespace`);
  }
}

function setMode(flags: number): 'set' | 'create' | 'replace' {
  if (flags === 0) return 'set';
  if (flags === XATTR_FLAG.create) return 'create';
  if (flags === XATTR_FLAG.replace) return 'replace';
  throw new HoldfastError('EINVAL', `setxattr with flags ${flags}`);
}
