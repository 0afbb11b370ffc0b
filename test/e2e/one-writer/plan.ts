// Deals seeded faults to parts. Each part has its own swarm, so the parts run side by side.
import { at } from '../../support/at.ts';
import type { Random } from '../../support/random.ts';
import { dockerFaults, type FaultKind, faults, outageFaults } from './faults.ts';
import type { Layout } from './lab.ts';

export type PlannedFault = { kind: FaultKind; isServerDown: boolean; extraMs: number };
export type Part = Layout & { faults: PlannedFault[] };

/** A fault that outlasts Docker's default restart delay lets the replacement start as soon as the node returns. */
const restartDelayMs = 5_000;

const allKinds = Object.keys(faults) as FaultKind[];

const parseKind = (name: string): FaultKind => {
  if (name in faults) return name as FaultKind;
  throw new Error(`There is no fault ${name}. Choose from ${allKinds.join(',')}`);
};

/**
 * Plays the kinds in rounds. A round begins with the outages, so that a short run has them. The server is down in
 * half of each round, and in every second round of each kind.
 */
export const planParts = (
  random: Random,
  options: {
    faultCount: number;
    managerCounts: readonly number[];
    kindNames?: readonly string[] | undefined;
  },
): Part[] => {
  const shuffle = <T>(items: readonly T[]): T[] =>
    items
      .map((item) => ({ item, key: random.next() }))
      .sort((a, b) => a.key - b.key)
      .map(({ item }) => item);
  const parts = ([1, 3] as const)
    .filter((managers) => options.managerCounts.includes(managers))
    .flatMap((managers) =>
      (['worker', 'manager'] as const).map((homeRole): Part => ({ managers, homeRole, faults: [] })),
    );
  if (parts.length === 0) throw new Error('A swarm of this test has 1 or 3 managers');
  const kinds = (
    options.kindNames ?? [outageFaults, dockerFaults].flatMap((group) => shuffle(Object.keys(group)))
  ).map(parseKind);
  for (let index = 0; index < options.faultCount; index += 1) {
    const [round, position] = [Math.floor(index / kinds.length), index % kinds.length];
    const kind = at(kinds, position);
    const countOfKind = (part: Part): number => part.faults.filter((fault) => fault.kind === kind).length;
    const candidates = shuffle(parts.filter(faults[kind].canRunIn)).sort(
      (a, b) => countOfKind(a) - countOfKind(b) || a.faults.length - b.faults.length,
    );
    at(candidates, 0).faults.push({
      kind,
      isServerDown: (round + position) % 2 === 0,
      extraMs: restartDelayMs + random.below(3_000),
    });
  }
  return parts
    .filter((part) => part.faults.length > 0)
    .map((part) => ({ ...part, faults: shuffle(part.faults) }));
};
