/** Judges what writers were told against what a volume has. An entry is `LIFE NUMBER`; each start of a container is a life. */

/** Returns the lives in their order, each with its number of entries. Throws when one was lost, or two lives wrote in turns. */
export function judgeHistory(acknowledged: readonly string[], stored: readonly string[]): string[] {
  const there = new Set(stored);
  if (there.size !== stored.length) throw new Error('an entry is there twice');
  const lost = acknowledged.filter((entry) => !there.has(entry));
  if (lost.length > 0) throw new Error(`acknowledged and lost: ${lost.join(', ')}`);
  const lives = new Map<string, number>();
  let last = '';
  for (const entry of stored) {
    const [life = ''] = entry.split(' ');
    if (life !== last && lives.has(life))
      throw new Error(`'${entry}' was written after ${last} had taken over`);
    lives.set(life, (lives.get(life) ?? 0) + 1);
    last = life;
  }
  return [...lives].map(([life, count]) => `${life} (${count})`);
}
