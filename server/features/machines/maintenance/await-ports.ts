// Records which published ports of a node connect before its maintenance, and waits until they do so again. A node is
// Ready some seconds before its part of the routing mesh works.

import { groupBy } from '../../../../shared/group-by.ts';
import {
  canSendProbes,
  formatPublishedPorts,
  type ProbedNode,
  type ProbedPort,
  probePublishedPorts,
} from '../../../hosts/preflight/published-ports.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { listPublishedPorts, listServedPorts } from '../../../swarm/services/published-ports.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { MaintenanceDeps } from './deps.ts';
import { findNodeAddress } from './node-address.ts';
import { defaultWorkloadDeadlineSeconds, type MaintainedNode, type MaintenancePlan } from './plan.ts';
import { formatPreflightCommand } from './preflight-command.ts';

const pollIntervalMs = 500;
/** How long a maintenance without a settle time waits before it warns and continues. */
const warnAfterSeconds = 30;

const locateNode = (deps: MaintenanceDeps, clusterId: string, nodeId: string): ProbedNode | null => {
  const address = findNodeAddress(deps, clusterId, nodeId);
  return address ? { clusterId, nodeId, address } : null;
};

/** Sets `work.openPorts`, unless an earlier server process has done so. */
export const recordOpenPorts = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, settleSeconds }: MaintenancePlan,
  { nodeId, target: { name }, work }: MaintainedNode,
): Promise<void> => {
  if (work.openPorts || work.wasDown) return;
  const ports = listServedPorts(deps.state, clusterId, nodeId);
  const node = locateNode(deps, clusterId, nodeId);
  const probed = node ? await probePublishedPorts(deps, node, ports) : [];
  const openPorts = probed.filter(({ result }) => result === 'OPEN');
  work.openPorts = openPorts;
  if (!settleSeconds || openPorts.length === ports.length) return;
  const unchecked = ports.filter(({ port }) => !openPorts.some((open) => open.port === port));
  run.warn({
    code: 'PUBLISHED_PORT_NOT_CHECKED',
    message: `Skep could not connect to ${formatPublishedPorts(unchecked)} of ${name} before its maintenance, and will not check there afterwards; for the cause, run: ${formatPreflightCommand(deps, nodeId, name)}`,
    target: nodeId,
  });
};

/** Omits the ports of services that were removed, changed or scaled to 0 meanwhile, or that may stay incomplete. */
const selectExpectedPorts = (
  state: SwarmState,
  run: Run,
  clusterId: string,
  { nodeId, work }: MaintainedNode,
  ports: readonly ProbedPort[],
): readonly ProbedPort[] => {
  // A server that has just started knows no services yet.
  if (state.readAt(clusterId).tasks === null) return ports;
  const mayLackTasks =
    work.earlier !== 'ACTIVE' ||
    work.waitEndedBy !== undefined ||
    run.operation.overrides.includes('WORKLOAD_INCOMPLETE');
  const expected = mayLackTasks
    ? listServedPorts(state, clusterId, nodeId)
    : state
        .services(clusterId)
        .flatMap((service) => (service.replicas === 0 ? [] : listPublishedPorts(service)));
  return ports.filter(({ port }) => expected.some((other) => other.port === port));
};

/** Each port is tested from the host that reached it before, if that is still connected. */
const findUnreachablePorts = async (
  deps: MaintenanceDeps,
  node: ProbedNode,
  ports: readonly ProbedPort[],
): Promise<ProbedPort[]> => {
  const groups = [...groupBy(ports, ({ senderId }) => senderId)].map(async ([senderId, group]) => {
    const sender = senderId === null ? null : deps.hosts.find(senderId);
    const senders = sender && canSendProbes(deps, sender) ? [sender] : undefined;
    const probed = await probePublishedPorts(deps, node, group, senders);
    return group.filter((_, index) => probed[index]?.result !== 'OPEN');
  });
  return (await Promise.all(groups)).flat();
};

/** @throws Failure PUBLISHED_PORT_UNREACHABLE with a settle time. Without one, that is a warning. */
export const waitForPorts = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, settleSeconds, workloadDeadlineSeconds = defaultWorkloadDeadlineSeconds }: MaintenancePlan,
  maintained: MaintainedNode,
): Promise<void> => {
  const { nodeId, target, work } = maintained;
  let pending: readonly ProbedPort[] = work.openPorts ?? [];
  if (pending.length === 0) return;
  const seconds = settleSeconds
    ? workloadDeadlineSeconds
    : Math.min(workloadDeadlineSeconds, warnAfterSeconds);
  await run.step('check ports', nodeId, async (updateStep) => {
    await waitFor<true>(
      run,
      async () => {
        pending = selectExpectedPorts(deps.state, run, clusterId, maintained, pending);
        const node = locateNode(deps, clusterId, nodeId);
        if (node) pending = await findUnreachablePorts(deps, node, pending);
        if (pending.length === 0 || run.cancel.aborted) return true;
        updateStep(`no connection to ${formatPublishedPorts(pending)} yet`);
        return null;
      },
      { timeoutMs: seconds * 1_000, intervalMs: pollIntervalMs },
    );
    if (pending.length === 0) return updateStep(`the published ports of ${target.name} connect again`);
    const message = `${target.name} is back and ${work.earlier}, but Skep can no longer connect to its ${formatPublishedPorts(pending)}`;
    const hint = `check its firewall, and run: ${formatPreflightCommand(deps, nodeId, target.name)}`;
    if (settleSeconds && !run.cancel.aborted)
      throw new Failure('PUBLISHED_PORT_UNREACHABLE', `${message} after ${seconds} seconds`, hint);
    run.warn({ code: 'PUBLISHED_PORT_UNREACHABLE', message: `${message}; ${hint}`, target: nodeId });
  });
};
