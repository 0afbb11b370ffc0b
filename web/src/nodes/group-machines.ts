// Groups machines by their role or by the value of a label.
import { isPinLabel } from '../../../shared/service-pins.ts';
import { compareNames } from '../ui/columns.ts';
import type { Machine } from './machine.ts';
import { formatLabel } from './state.ts';
import { isManager } from './use-machines.ts';

type MachineGroup<Item> = { title: string; machines: Item[] };

/** A grouping is empty for roles, `none`, or this prefix and the key of a label. */
export const labelGroupingPrefix = 'label:';

export const listLabelKeys = (machines: readonly Machine[]): string[] =>
  [...new Set(machines.flatMap(({ node }) => node?.labels.map(({ key }) => key) ?? []))]
    .filter((key) => !isPinLabel(key))
    .sort(compareNames);

/** Groups are sorted by rank, then by title. */
const findGroup = (machine: Machine, grouping: string): readonly [rank: number, title: string] => {
  if (!machine.node) return [2, 'Hosts without a node'];
  if (grouping === 'none') return [0, 'All nodes'];
  if (!grouping.startsWith(labelGroupingPrefix)) return isManager(machine) ? [0, 'Managers'] : [1, 'Workers'];
  const key = grouping.slice(labelGroupingPrefix.length);
  const label = machine.node.labels.find((item) => item.key === key);
  return label ? [0, formatLabel(label)] : [1, `No label ${key}`];
};

/** Sorts each group by name, so that a node keeps its place when its state changes. */
export const groupMachines = <Item extends Machine>(
  machines: readonly Item[],
  grouping: string,
): MachineGroup<Item>[] => {
  const groups = new Map<string, MachineGroup<Item> & { rank: number }>();
  for (const machine of machines.toSorted((a, b) => compareNames(a.name, b.name))) {
    const [rank, title] = findGroup(machine, grouping);
    const group = groups.get(title) ?? { rank, title, machines: [] };
    groups.set(title, group);
    group.machines.push(machine);
  }
  return [...groups.values()].sort((a, b) => a.rank - b.rank || compareNames(a.title, b.title));
};
