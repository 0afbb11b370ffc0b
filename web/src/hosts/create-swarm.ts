// Creates a swarm from several hosts in one step: the first host initializes it, then the others join.
import { JoinHostsDocument, type NodeRole } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';
import { formatList } from '../ui/format.ts';
import type { HostSummary } from './state.ts';

/** A new swarm gets three managers if possible, so that one can fail. */
const getManagerCount = (count: number, promoteError: string | null): number =>
  count < 3 || promoteError !== null ? 1 : 3;

const listHostNames = (hosts: readonly HostSummary[]): string => formatList(hosts.map(({ name }) => name));

/**
 * Returns text such as `a, b and c become managers, so one of them can fail. d becomes a worker.`
 * @param promoteError why the viewer may not add managers, or null.
 */
export const describeHostRoles = (hosts: readonly HostSummary[], promoteError: string | null): string => {
  const managers = hosts.slice(0, getManagerCount(hosts.length, promoteError));
  const workers = hosts.slice(managers.length);
  const describeRole = (group: readonly HostSummary[], singular: string, plural: string): string =>
    `${listHostNames(group)} ${group.length === 1 ? `becomes ${singular}` : `become ${plural}`}`;
  return [
    `${describeRole(managers, 'the manager', 'managers, so one of them can fail')}.`,
    ...(workers.length > 0 ? [`${describeRole(workers, 'a worker', 'workers')}.`] : []),
    ...(managers.length < getManagerCount(hosts.length, null) ? [`${promoteError}.`] : []),
  ].join(' ');
};

/** @param initAction creates the swarm on the first host. A host that fails to join can be joined later. */
export const createMultiHostSwarmAction = (
  request: RequestFn,
  initAction: Action,
  hosts: readonly HostSummary[],
  promoteError: string | null,
): Action => {
  const others = hosts.slice(1);
  if (others.length === 0) return initAction;
  const joiningManagerCount = getManagerCount(hosts.length, promoteError) - 1;
  const groups: readonly (readonly [NodeRole, readonly HostSummary[]])[] = [
    ['MANAGER', others.slice(0, joiningManagerCount)],
    ['WORKER', others.slice(joiningManagerCount)],
  ];
  return {
    ...initAction,
    isMultiStep: true,
    key: `${initAction.key} ${others.map(({ id }) => id).join(' ')}`,
    run: async (args) => {
      if (args.dryRun) {
        const dryRun = await initAction.run(args);
        // The dry run covers only the first host, so its single-manager warning is dropped if more managers
        // will join.
        const isSingleManager = joiningManagerCount === 0;
        const warnings = dryRun.warnings.filter(({ code }) => isSingleManager || code !== 'SINGLE_MANAGER');
        return { ...dryRun, warnings };
      }
      const created = await initAction.run({ ...args, waitSeconds: 60 });
      const cluster = created.cluster?.id;
      let lastOperation = created;
      for (const [role, joining] of groups) {
        if (joining.length === 0) continue;
        if (lastOperation.state !== 'SUCCEEDED' || cluster === undefined) break;
        const { act } = await request(JoinHostsDocument, {
          input: {
            cluster,
            role,
            reason: args.reason,
            idempotencyKey: `${args.idempotencyKey}-${role}`,
            hosts: joining.map(({ id }) => ({ host: id })),
            // The last operation is not awaited, because the progress message tracks it.
            waitSeconds: joining.at(-1) === others.at(-1) ? 0 : 60,
          },
        });
        lastOperation = act;
      }
      return lastOperation;
    },
  };
};
