// Warns that the engine of a removed node does not learn of its removal. The steps need no Skep, because the machine
// may have no host, or one with another name.
import { stripPort } from '../../hosts/addresses.ts';
import { getHostClusterId, getHostNodeId } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Warning } from '../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

type HostList = Pick<Hosts, 'list'>;

const code = 'ENGINE_NOT_TOLD';

/** Whether a reader who looks for the node's machine by its hostname or address would find another one that runs. */
const hasRunningNamesake = (
  hosts: HostList,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): boolean => {
  const hostname = node.hostname.toLowerCase();
  const address = stripPort(node.managerStatus?.address || node.status.address);
  return (
    nodes.some(
      (other) =>
        other.id !== node.id && other.status.state === 'READY' && other.hostname.toLowerCase() === hostname,
    ) ||
    hosts.list().some((host) => {
      const { status, report } = host;
      return (
        status === 'CONNECTED' &&
        getHostNodeId(host) !== node.id &&
        (report?.hostname.toLowerCase() === hostname ||
          report?.addresses.some((other) => other.address === address)) &&
        // Another cluster may use the same hostnames and private addresses.
        (getHostClusterId(host) === null || nodes.some(({ id }) => id === getHostNodeId(host)))
      );
    })
  );
};

/** This has no command to paste, because it would reach the machine that runs. */
const warnAboutOldMachine = (node: NodeObservation): Warning =>
  withMessage({
    code,
    target: node.id,
    title: `the engine of the old ${node.hostname} cannot be reached, and another machine has its hostname or address`,
    subjects: [nodeSubject(node, `(node ${node.id}) may still run containers, if its machine still exists`)],
    nextSteps: [nextStep('Keep the old machine off, or erase it. Do nothing on the other one')],
  });

/** The warning for a Down node whose engine is unreachable and may still be running. */
export const warnAboutDownEngine = (
  hosts: HostList,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): Warning => {
  if (hasRunningNamesake(hosts, nodes, node)) return warnAboutOldMachine(node);
  const { id, hostname } = node;
  return {
    code,
    message: `${hostname} is Down and its engine cannot be reached. If the machine is on, its containers may still run while the swarm starts them elsewhere too. Make sure that it is off. When it is back, run on it: docker swarm leave --force`,
    target: id,
    title: `${hostname} is Down and its engine cannot be reached`,
    subjects: [nodeSubject(node, 'may still run containers that the swarm starts elsewhere too')],
    nextSteps: [
      nextStep(`Make sure that ${hostname} is off`),
      nextStep('When it is back, run on it', 'docker swarm leave --force'),
    ],
  };
};

/** The warning for a node that is not Down, and has no agent that could make it leave. */
export const warnAboutForcing = (
  hosts: HostList,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): Warning => {
  if (hasRunningNamesake(hosts, nodes, node)) return warnAboutOldMachine(node);
  const { id, hostname } = node;
  return {
    code,
    message: `the engine of ${hostname} cannot be reached and will still think it is a member; when it is back, run on it: docker swarm leave --force`,
    target: id,
    title: `the engine of ${hostname} cannot be reached`,
    subjects: [nodeSubject(node, 'will still think it is a member')],
    nextSteps: [nextStep(`When ${hostname} is back, run on it`, 'docker swarm leave --force')],
  };
};
