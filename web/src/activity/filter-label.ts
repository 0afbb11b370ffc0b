// Names the filter that a link has set on the Activity page.
import { isId } from '../../../shared/activity/phrase.ts';
import type { AuditRecord } from './use-audit-log.ts';

const isMachine = ({ kind }: { kind: string }): boolean => kind === 'NODE' || kind === 'HOST';

/** A machine has several ids, so its records may lack the one in the link. A record with one machine has its name. */
const findName = (filter: string, value: string, records: readonly AuditRecord[]): string | undefined => {
  const named = records.flatMap(({ targets }) => targets).find(({ id }) => id === value);
  if (named) return named.name;
  if (!isId(value)) return value;
  const machines = filter === 'machine' ? records.map(({ targets }) => targets.filter(isMachine)) : [];
  return machines.find(({ length }) => length === 1)?.[0]?.name;
};

export const formatFilterLabel = (filter: string, value: string, records: readonly AuditRecord[]): string => {
  const name =
    filter === 'actor'
      ? (records.find(({ actor }) => actor.actorId === value)?.actor.name ??
        (isId(value) ? undefined : value))
      : findName(
          filter,
          value,
          // The targets of a fleet document are its steps.
          records.filter(({ action }) => action !== 'applyFleet'),
        );
  return `Only ${name ?? `one ${filter === 'target' ? 'object' : filter}`}`;
};
