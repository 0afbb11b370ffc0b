// Says what to do about each cause of a node's health. The node's problem and the cluster's advice print these steps.
import { getNodeAddress } from '../../../../shared/node-address.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { toRejoinCommand } from '../../../hosts/rejoin-command.ts';
import { findLostNodeAddress, isAddressChangeEvident } from '../../../hosts/renames.ts';
import { mutationStep, type NextStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, isFormerManager, type ObservedNode } from '../cluster.ts';
import { remedyLostAddress, remedyUnstartedOverlay, toTemporaryRejoinStep } from './address-remedies.ts';
import { findAddressChange } from './host-faults.ts';
import { listUnlockSteps } from './locked-managers.ts';
import { type HealthCause, healthCauses } from './node-health.ts';
import { getSwarmErrorRemedy, readEngineLogStep } from './swarm-errors.ts';

/** `reason` is a clause about the node. `alternative` gives the node up. */
export type NodeRemedy = { reason: string; next: NextStep; alternative?: NextStep };

type MemberLookup = Pick<Hosts, 'findByMember' | 'list'>;
type Member = { cluster: Cluster; node: ObservedNode; host: Host | null; name: string; hosts: MemberLookup };

export const restartEngineStep = (name: string): NextStep =>
  nextStep(`Restart Docker on ${name}`, 'systemctl restart docker');

export const startAgentStep = (name: string): NextStep =>
  nextStep(`Start the agent on ${name}`, 'docker start skep-agent || systemctl start skep-agent');

export const checkServerDiskStep: NextStep = nextStep(
  'On the server, check the disk with its data',
  'df -h; df -i',
);

/** The engine checks its certificate only when it starts. */
export const setClockStep = (name: string): NextStep =>
  nextStep(`Set the clock of ${name}, then restart Docker there`, 'timedatectl set-ntp true');

const startMachineStep = ({ node, name }: Member): NextStep => {
  const address = getNodeAddress(node);
  return nextStep(
    `Start ${name}, or repair its network. If it already responds, restart Docker on it. It rejoins by itself`,
    sh`ping -c 3 ${address && address !== '0.0.0.0' ? address : node.hostname}`,
  );
};

const removeStep = ({ node, host, name }: Member): NextStep =>
  viewStep(
    `If ${name} does not come back, ${host ? 'replace it with a new host, or ' : ''}decommission it`,
    skep.decommission(node.id),
  );

const rejoinStep = ({ node, name }: Member): NextStep =>
  viewStep(
    `Join ${name} again as a new node`,
    chain(skep.decommission(node.id), toRejoinCommand(name, node, node.role)),
  );

/**
 * Covers a node that was a manager before a recovery, and does not run.
 * @param isGone its engine has left the old swarm, or cannot start its node.
 */
export const remedyStoppedFormerManager = (
  { node, host, name }: Pick<Member, 'node' | 'host' | 'name'>,
  isGone: boolean,
): Omit<NodeRemedy, 'reason'> => {
  const remove = skep.removeNodes([node.id]);
  if (!host) return { next: viewStep(`Keep the engine of ${name} stopped, and remove its node`, remove) };
  if (isGone)
    return {
      next: viewStep(
        `Join ${name} again as a new node`,
        chain(remove, toRejoinCommand(name, node, 'MANAGER')),
      ),
    };
  return {
    next: nextStep(
      `Start ${name}, but not together with another old manager, because two can form a second swarm. When it is back, check again for its next step`,
    ),
    alternative: viewStep(`If ${name} does not come back, remove its node`, remove),
  };
};

const stoppedCauses: ReadonlySet<HealthCause> = new Set([
  'HOST_UNREACHABLE',
  'MISSING',
  'AGENT_SILENT',
  'ENGINE_DOWN',
  'LEFT_SWARM',
]);

const remedyAddressChange = (member: Member): NodeRemedy => {
  const { cluster, node, host, name } = member;
  const fault = node.faults?.address;
  if (host && fault?.cause === 'ADDRESS_CHANGED' && node.status.state === 'READY' && !cluster.readError)
    return remedyLostAddress({ ...member, host }, fault);
  const moved = findAddressChange(member);
  if (moved)
    return {
      reason: `the other managers expect it at ${moved.old}, but its address is now ${moved.now}`,
      // A manager cannot be replaced without a quorum.
      next: cluster.readError
        ? nextStep(`Give ${name} the address ${moved.old} back`)
        : host && isAddressChangeEvident(host, moved.old)
          ? toTemporaryRejoinStep({ ...member, host })
          : nextStep(`Give ${name} the address ${moved.old} back, or forward that address to it`),
    };
  const lost = host && findLostNodeAddress(host);
  return {
    reason: `its address changed from ${lost?.old} to ${lost?.now}. Its engine runs, but the managers do not hear from it`,
    next: testPortsStep(member),
  };
};

const testPortsStep = ({ name }: Member): NextStep =>
  viewStep(`Test the ports between ${name} and the other hosts`, skep.preflight([name]));

const listSteps = (cause: HealthCause, member: Member): Omit<NodeRemedy, 'reason'> & { reason?: string } => {
  const { cluster, node, host, name, hosts } = member;
  if (stoppedCauses.has(cause) && cluster.formerManagers.includes(node.id) && isFormerManager(cluster, node))
    return remedyStoppedFormerManager(member, cause === 'LEFT_SWARM');
  // Removing the node alone would leave the cluster one manager short, and its services without the node's labels.
  if (cause === 'LEFT_SWARM' && node.managerStatus) return { next: rejoinStep(member) };
  switch (cause) {
    case 'HOST_UNREACHABLE':
      return { next: startMachineStep(member), alternative: removeStep(member) };
    case 'MISSING':
      return {
        reason: cluster.readError ? 'it has no agent' : 'it has no agent, and its engine sends no heartbeats',
        next: startMachineStep(member),
        alternative: removeStep(member),
      };
    case 'AGENT_SILENT': {
      const next = startAgentStep(name);
      const text = `Start ${name}, or repair its network. If it already responds, start its agent`;
      return { next: { ...next, text }, alternative: removeStep(member) };
    }
    case 'ENGINE_DOWN':
      return { next: restartEngineStep(name) };
    case 'SWARM_LOCKED':
      return { next: listUnlockSteps(cluster, [member])[0] };
    case 'WRONG_CLOCK':
      return { next: setClockStep(name) };
    case 'CERTIFICATE_EXPIRED':
    case 'MANAGER_PORT_BLOCKED':
    case 'SWARM_ERROR': {
      if (!host) return { next: readEngineLogStep(name) };
      const { reason, repair } = getSwarmErrorRemedy(host, cluster);
      return { reason, next: repair ?? rejoinStep(member) };
    }
    case 'NOT_MANAGER':
      return {
        next: restartEngineStep(name),
        alternative: viewStep(`If that does not help, demote ${name}`, skep.demoteNode(node.id)),
      };
    case 'ADDRESS_CHANGED':
      return remedyAddressChange(member);
    case 'OVERLAY_NOT_STARTED':
      return remedyUnstartedOverlay(name, node.faults?.address?.address);
    case 'MANAGER_UNREACHABLE':
      return {
        reason: `the other managers cannot reach it at ${node.managerStatus?.address}`,
        next: host ? testPortsStep(member) : nextStep(`Check the network of ${name}, and its port 2377`),
      };
    case 'NO_HEARTBEAT':
      // A node that registers just as its old heartbeat expires stays Down, although its session works.
      return {
        next: viewStep(
          `Test the ports between ${name} and the other hosts. If they are open, restart Docker on ${name}`,
          skep.preflight([name]),
        ),
      };
    case 'DATA_PATH_BLOCKED':
    case 'GOSSIP_BROKEN':
    case 'PATH_MTU_LOW':
    case 'SOURCE_ADDRESS_MISMATCH':
      return { next: testPortsStep(member) };
    case 'TASKS_REJECTED':
      return { next: viewStep(`See why the tasks of ${name} fail`, skep.listNodeTasks(node.id)) };
    case 'PULL_STALLED':
      return { next: viewStep(`See which tasks wait on ${name}`, skep.listNodeTasks(node.id)) };
    case 'DISK_FULL':
      return { next: viewStep(`See what uses the disk of ${name}`, skep.showDiskUsage(name)) };
    case 'FORMER_MANAGER':
      return {
        next: mutationStep(
          // One that reaches the recovered manager can enter its raft group without help.
          node.status.state === 'READY'
            ? `Wait a minute, because ${name} may become a manager again by itself. Otherwise let it leave`
            : `Let ${name} leave the old swarm`,
          skep.forceLeave(host ? toHostReference(host, hosts.list()) : name, host?.id ?? name),
        ),
      };
    case 'LEFT_SWARM':
    case 'REJOINED':
    case 'JOIN_UNFINISHED': {
      // A node that is in no raft group needs no demotion.
      const remove = isFormerManager(cluster, node)
        ? skep.removeNodes([node.id])
        : skep.decommission(node.id);
      return {
        next: viewStep(`Remove the old node of ${name}. The host can join again as a new one`, remove),
      };
    }
    case 'RESTARTED':
    case 'AWAITING_HEARTBEAT':
      return {
        next: viewStep(`Wait half a minute for ${name}. See it and its tasks`, skep.listNodeTasks(node.id)),
      };
    case 'NOT_RECORDED':
      return { next: checkServerDiskStep };
    case 'NO_QUORUM':
    case 'CLUSTER_UNREACHABLE':
      return { next: viewStep('See what each manager needs', skep.showAdvice(cluster.name)) };
  }
};

export const getNodeRemedy = (
  cluster: Cluster,
  node: ObservedNode,
  hosts: MemberLookup,
  cause: HealthCause,
): NodeRemedy => {
  const host = hosts.findByMember(node.id);
  const name = host?.name ?? node.hostname;
  const { alternative, ...remedy } = listSteps(cause, { cluster, node, host, name, hosts });
  // No node can be removed without a quorum.
  return {
    reason: healthCauses[cause],
    ...remedy,
    ...(alternative && !cluster.readError && { alternative }),
  };
};
