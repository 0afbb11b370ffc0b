// The flags that make a change of nodes depend on their current values.
import type { Command } from 'commander';
import type { Availability, ExpectedNodeInput, NodeRole } from '../generated/documents.ts';
import { collect, collectText, parseEnum, parseLabel } from '../values.ts';

export type ExpectedOptions = {
  ifAvailability?: Availability | undefined;
  ifRole?: NodeRole;
  ifLabel?: { key: string; value: string }[] | undefined;
  ifNoLabel?: string[] | undefined;
};

export const addExpectedOptions = (command: Command): Command =>
  command
    .option(
      '--if-availability <word>',
      'refuse unless the nodes are active, pause or drain',
      parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
    )
    .option('--if-role <role>', 'refuse unless the nodes have this role', parseEnum('WORKER', 'MANAGER'))
    .option(
      '--if-label <key[=value]>',
      'refuse unless the label has this value, by default an empty one',
      collect(parseLabel),
    )
    .option('--if-no-label <key>', 'refuse if a node has this label', collectText);

/** Omits the field without a flag, because servers up to 0.6.0 reject it. */
export const toExpectedInput = ({
  ifAvailability: availability,
  ifRole: role,
  ifLabel = [],
  ifNoLabel = [],
}: ExpectedOptions): { expected?: ExpectedNodeInput[] } => {
  const labels = [...ifLabel, ...ifNoLabel.map((key) => ({ key, value: null }))];
  return availability || role || labels.length > 0 ? { expected: [{ availability, role, labels }] } : {};
};
