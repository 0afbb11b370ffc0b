// Names of machines as people type them: in other letter case, with or without their domain, with a slip.

/** The same name but for letter case, or one is the other without its domain. Two different domains are two machines. */
export const isSameMachine = (one: string, other: string): boolean => {
  const [a, b] = [one.toLowerCase(), other.toLowerCase()];
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
};

/** Letters to add, remove or replace until one text is the other. */
const distance = (from: string, to: string): number => {
  let row = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (const [done, letter] of [...from].entries()) {
    const next = [done + 1];
    for (let at = 1; at <= to.length; at += 1)
      next.push(
        Math.min(
          (next[at - 1] ?? 0) + 1,
          (row[at] ?? 0) + 1,
          (row[at - 1] ?? 0) + (to[at - 1] === letter ? 0 : 1),
        ),
      );
    row = next;
  }
  return row.at(-1) ?? 0;
};

const maxCompared = 1_000;

/** The one of these names that was probably meant, or null. */
export const probablyMeant = (typed: string, names: readonly string[]): string | null => {
  const wanted = typed.toLowerCase().slice(0, 255);
  const maxSlips = Math.min(2, Math.floor(wanted.length / 3));
  const [best] = names
    .slice(0, maxCompared)
    .map((name) => ({ name, slips: distance(wanted, name.toLowerCase().slice(0, 255)) }))
    .filter(({ slips }) => slips <= maxSlips)
    .sort((a, b) => a.slips - b.slips);
  return best?.name ?? null;
};
