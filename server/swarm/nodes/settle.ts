// Waits for a node's own engine to complete a role change. If a new change arrives before the previous one is
// complete, the engine waits 16 seconds twice before it applies either (swarmkit node/node.go,
// superviseManager).

import type { HostDeps } from '../../hosts/deps.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import type { Change } from '../../platform/events/event.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';

export type RoleSettler = ReturnType<typeof createRoleSettler>;

/** A demoted engine gives up control within 8 seconds (measured). */
const controlTimeoutMs = 30_000;
/** An engine without control refuses a read at once. */
const readTimeoutMs = 2_000;
/** Agents report a manager that is still starting as NO_LEADER. */
const noControlCodes: ReadonlySet<string> = new Set(['NOT_MANAGER', 'NO_LEADER']);
/** Three times swarmkit's interval for reconciling roles (manager/role_manager.go). */
const demotionSettleMs = 15_000;
/** A demotion waits two minutes for stalled writes, and they can stall for longer. */
const stalledDemotionMs = 300_000;
/** Events are read in pages, newest first, until they are too old for a demotion to matter. */
const pageSize = 500;

export const createRoleSettler = ({
  db,
  clock,
  hosts,
  agentConnections,
  commands,
}: Pick<HostDeps, 'commands' | 'db' | 'clock' | 'hosts' | 'agentConnections'>) => {
  /** When each recently demoted node was known to have a worker's certificate. */
  const confirmationTimes = new Map<string, number>();

  /** Returns when the node was observed to become a worker, or null if that was longer ago than `maxAgeMs`. */
  const findDemotionTime = async (nodeId: string, maxAgeMs: number): Promise<number | null> => {
    const since = clock.now().getTime() - maxAgeMs;
    let before: number | undefined;
    for (;;) {
      const rows = await db.read.event.findMany({
        where: { topic: 'NODE', ...(before === undefined ? {} : { seq: { lt: before } }) },
        orderBy: { seq: 'desc' },
        take: pageSize,
        select: { seq: true, at: true, subjectId: true, changesJson: true },
      });
      for (const { at, subjectId, changesJson } of rows) {
        if (at.getTime() < since) return null;
        const isDemotion = (change: Change): boolean =>
          (change.path === 'role' || change.path === 'observedRole') && change.new === 'WORKER';
        if (subjectId === nodeId && (JSON.parse(changesJson) as Change[]).some(isDemotion))
          return at.getTime();
      }
      before = rows.at(-1)?.seq;
      if (rows.length < pageSize) return null;
    }
  };

  return {
    /**
     * Waits until the node's engine reports the expected `controlAvailable`.
     * @param target the target that the step belongs to; defaults to the node.
     * @returns false on timeout, and true also if no agent can report it.
     */
    waitForControl: (
      run: Run,
      nodeId: string,
      hasControl: boolean,
      target: string = nodeId,
    ): Promise<boolean> => {
      const agrees = async (): Promise<boolean> => {
        const host = hosts.findByNode(nodeId);
        const swarm = host && agentConnections.get(host.id) ? host.report?.swarm : null;
        if (!host || !swarm) return true;
        if (!swarm.controlAvailable || !hasControl) return swarm.controlAvailable === hasControl;
        // The report can be from a first start of the manager, which fails if it dials a lost manager.
        const result = await commands
          .read(host.id, { kind: 'ReadCluster' }, readTimeoutMs)
          .catch(catchFailure);
        return !(result instanceof Failure && noControlCodes.has(result.code));
      };
      return run.step(hasControl ? 'await control' : 'await control given up', target, async () => {
        const settled = await waitFor(run, async () => ((await agrees()) ? true : null), {
          timeoutMs: controlTimeoutMs,
          intervalMs: 50,
        });
        return settled === true;
      });
    },
    /** Records that an operation has waited for the node's worker certificate. */
    confirmDemotion: (nodeId: string): void => {
      const now = clock.now().getTime();
      for (const [id, at] of confirmationTimes)
        if (now - at > stalledDemotionMs) confirmationTimes.delete(id);
      confirmationTimes.set(nodeId, now);
    },
    /** Whether no operation has seen a recent demotion end, because it failed or was made with docker. */
    hasUnconfirmedDemotion: async (nodeId: string): Promise<boolean> => {
      const at = await findDemotionTime(nodeId, stalledDemotionMs);
      return at !== null && at > (confirmationTimes.get(nodeId) ?? 0);
    },
    /**
     * Waits until the last demotion, whoever requested it, is old enough for the engine to have a worker's
     * certificate.
     */
    waitForDemotion: async (run: Run, nodeId: string): Promise<void> => {
      const at = await findDemotionTime(nodeId, demotionSettleMs);
      if (at === null) return;
      await run.step('await the last demotion settled', nodeId, async (setDetail) => {
        const sinceMs = (): number => clock.now().getTime() - at;
        setDetail(
          `it was demoted ${Math.round(sinceMs() / 1_000)} seconds ago; Skep waits until ${demotionSettleMs / 1_000} have passed, because an earlier promotion takes 30 seconds`,
        );
        await waitFor(run, async () => (sinceMs() >= demotionSettleMs ? true : null), {
          timeoutMs: demotionSettleMs,
          intervalMs: 250,
        });
      });
    },
  };
};
