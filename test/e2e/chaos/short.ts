// Helpers that both halves of the short chaos run share.

export const engines = { kind: 'simulated', version: '20.10', speed: 10 } as const;
export const print = (line: string): void => console.log(line);
export const sumCounts = (counts: Map<string, number>): number =>
  [...counts.values()].reduce((total, count) => total + count, 0);
