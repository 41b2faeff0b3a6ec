/** Reads a directory in several requests, as the kernel does with a large one. */
import type { ListedEntry } from '@holdfast/protocol';
import type { TestHost } from './host.ts';
import { nodeOf } from './mount.ts';

/** Entries that follow a cookie. Like the mount's pages, it leaves held entries to their holders. */
export function pageOf(host: TestHost, parent: number, { after = 0, count = 1 } = {}) {
  return host.request((fileSystem, context) =>
    fileSystem.readDirectory(nodeOf(parent), after, count, { ...context, leavesDelegations: true }),
  );
}

/** All entries, one a page. Like the mount, it leaves out those that the first page says are newer. */
export async function inPages(host: TestHost, parent: number): Promise<readonly ListedEntry[]> {
  let page = await pageOf(host, parent);
  const { nextCookie = Number.POSITIVE_INFINITY } = page;
  const entries = [...page.entries];
  while (!page.end && page.entries.length > 0) {
    page = await pageOf(host, parent, { after: page.entries.at(-1)?.cookie });
    entries.push(...page.entries.filter(({ cookie }) => cookie < nextCookie));
  }
  return entries;
}
