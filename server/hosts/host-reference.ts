// Names a host in a suggested command that removes something.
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
