/** Takes the notes of a release out of the changelog. */

/** What the changelog says of one version. */
export interface ReleaseNotes {
  /** Markdown, without the heading. */
  readonly text: string;
  /** False while the heading says "unreleased". */
  readonly isFinal: boolean;
}

/**
 * The section `## VERSION …`, or undefined without one. The notes are read outside of the tree, so links to its files get
 * `treeUrl` before them. Without that, only their text stays.
 */
export function notesOf(
  changelog: string,
  version: string,
  treeUrl?: string,
): ReleaseNotes | undefined {
  const sections = changelog.split(/^## /m).slice(1);
  const section = sections.find((one) => one.split(/\s/)[0] === version);
  if (section === undefined) return undefined;
  const [heading = '', ...lines] = section.split('\n');
  const text = lines
    .join('\n')
    .trim()
    .replaceAll(/\[([^\]]+)\]\((?!\w+:)([^)]+)\)/g, (_, words: string, path: string) =>
      treeUrl === undefined ? words : `[${words}](${treeUrl}/${path})`,
    );
  return { text: `${text}\n`, isFinal: !/unreleased/i.test(heading) };
}
