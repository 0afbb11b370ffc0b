// Names a host in a suggested command that removes something.
import { sh } from '../../shared/shell-quote.ts';
import { isSameMachine } from '../../shared/similar-names.ts';
import type { Host } from './host.ts';

/** Returns the host's name, or its id if `skep` would refuse the name because it fits another host too. */
export const toHostReference = ({ id, name }: Pick<Host, 'id' | 'name'>, hosts: readonly Host[]): string =>
  hosts.some(
    (other) =>
      other.id !== id &&
      (isSameMachine(other.name, name) || isSameMachine(other.report?.hostname ?? '', name)),
  )
    ? id
    : name;

/** `skep host replace` takes the old name also if the replacement has it as its hostname. */
export const formatReplaceCommand = (old: Host, replacement: Host, hosts: readonly Host[]): string => {
  const others = hosts.filter(({ id }) => id !== replacement.id);
  return sh`skep host replace ${toHostReference(old, others)} ${toHostReference(replacement, hosts)}`;
};
