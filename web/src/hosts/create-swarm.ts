// A swarm of several hosts in one step: the first creates it, then the others join.
import { JoinHostsDocument, type NodeRole } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import type { Ask } from '../live/transport.ts';
import { list } from '../ui/words.ts';
import type { HostSeen } from './state.ts';

/** Of a new swarm: with three managers, one can fail. */
const managersAmong = (count: number): number => (count < 3 ? 1 : 3);

const namesOf = (hosts: readonly HostSeen[]): string => list(hosts.map(({ name }) => name));

/** `a, b and c become managers, so one of them can fail. d becomes a worker.` */
export const rolesText = (hosts: readonly HostSeen[]): string => {
  const managers = hosts.slice(0, managersAmong(hosts.length));
  const workers = hosts.slice(managers.length);
  const become = (some: readonly HostSeen[], one: string, many: string): string =>
    `${namesOf(some)} ${some.length === 1 ? `becomes ${one}` : `become ${many}`}`;
  return [
    `${become(managers, 'the manager', 'managers, so one of them can fail')}.`,
    ...(workers.length > 0 ? [`${become(workers, 'a worker', 'workers')}.`] : []),
  ].join(' ');
};

/** @param create creates the swarm on the first of the hosts. A host that does not join can be joined later. */
export const createWithOthers = (ask: Ask, create: Action, hosts: readonly HostSeen[]): Action => {
  const others = hosts.slice(1);
  if (others.length === 0) return create;
  const managers = managersAmong(hosts.length) - 1;
  const groups: readonly (readonly [NodeRole, readonly HostSeen[]])[] = [
    ['MANAGER', others.slice(0, managers)],
    ['WORKER', others.slice(managers)],
  ];
  return {
    ...create,
    key: `${create.key} ${others.map(({ id }) => id).join(' ')}`,
    run: async (asked) => {
      if (asked.dryRun) {
        const verdict = await create.run(asked);
        // True of the first host alone.
        const isOneManager = managers === 0;
        const warnings = verdict.warnings.filter(({ code }) => isOneManager || code !== 'SINGLE_MANAGER');
        return { ...verdict, warnings };
      }
      const created = await create.run({ ...asked, waitSeconds: 60 });
      const cluster = created.cluster?.id;
      let last = created;
      for (const [role, joining] of groups) {
        if (joining.length === 0) continue;
        if (last.state !== 'SUCCEEDED' || cluster === undefined) break;
        const { act } = await ask(JoinHostsDocument, {
          input: {
            cluster,
            role,
            reason: asked.reason,
            idempotencyKey: `${asked.idempotencyKey}-${role}`,
            hosts: joining.map(({ id }) => ({ host: id })),
            // The message follows the last one.
            waitSeconds: joining.at(-1) === others.at(-1) ? 0 : 60,
          },
        });
        last = act;
      }
      return last;
    },
  };
};
