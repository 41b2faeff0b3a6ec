/** Patterns of volume names, in which `*` stands for any characters or none. */

/** Whether a name fits a pattern that was split at each `*`. Its time is linear in the name for each part. */
export function fitsPattern(parts: readonly string[], name: string): boolean {
  const [first = '', ...middle] = parts;
  const last = middle.pop();
  if (last === undefined) return name === first;
  if (!name.startsWith(first)) return false;
  let at = first.length;
  for (const part of middle) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.length - last.length >= at && name.endsWith(last);
}

/** What Compose, Swarm and Kubernetes accept as a name. */
const GROUP_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,127}$/;

/** Whether a text can be the name of a project or group. */
export function isGroupName(text: string): boolean {
  return GROUP_NAME.test(text);
}
