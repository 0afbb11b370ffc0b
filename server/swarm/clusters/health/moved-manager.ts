// Recognizes that a swarm's only manager no longer has the address at which other nodes look for it.
import { sh } from '../../../../shared/shell-quote.ts';
import { findAddressInSameSubnet, listCandidateAddresses } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { isAddressChangeEvident } from '../../../hosts/renames.ts';
import type { Warning } from '../../../operations/operation.ts';
import { nodeSubject } from '../../../platform/finding.ts';
import { formatNextStep, type NextStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { findAddressChange } from './host-faults.ts';

export type MovedManager = {
  node: ObservedNode;
  host: Host;
  /** False if the manager may be behind NAT, where it never has the address that it advertises. */
  isEvident: boolean;
  title: string;
  cause: string;
  restoreStep: NextStep;
  rebuildStep: NextStep;
};

export const findMovedManager = (
  cluster: Cluster,
  hosts: Pick<Hosts, 'findByMember'>,
): MovedManager | null => {
  const [node, ...others] = [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus !== null);
  const host = node && others.length === 0 ? hosts.findByMember(node.id) : null;
  const change = node && findAddressChange({ node, host });
  if (!node || !change || !host?.report) return null;
  const neighbor = findAddressInSameSubnet(host.report, change.old);
  const own = listCandidateAddresses(host.report).find(({ address }) => address === neighbor);
  const addAddress = own && sh`ip address add ${`${change.old}/${own.prefixLength}`} dev ${own.interface}`;
  return {
    node,
    host,
    isEvident: isAddressChangeEvident(host, change.old),
    title: `the only manager, ${node.hostname}, has a new address`,
    cause: `the other nodes expect it at ${change.old}, but its address is now ${change.now}. Docker cannot change the address of a manager`,
    restoreStep: addAddress
      ? nextStep(
          `Give ${host.name} the address ${change.old} back, and make that permanent. If no other machine uses it, run there`,
          host.report.swarm?.localState === 'ERROR'
            ? `${addAddress} && systemctl restart docker`
            : addAddress,
        )
      : nextStep(`Give ${host.name} the address ${change.old} back, or forward that address to it`),
    rebuildStep: viewStep(
      'If the address is gone for good, export the stacks for a new swarm',
      skep.showAdvice(cluster.name),
    ),
  };
};

export const warnAboutMovedManager = ({
  node,
  title,
  cause,
  restoreStep,
  rebuildStep,
}: MovedManager): Warning => ({
  code: 'MANAGER_ADDRESS_CHANGED',
  message: `${title}: ${cause}. ${formatNextStep(restoreStep)}`,
  target: node.id,
  title,
  subjects: [nodeSubject(node, `cannot accept new nodes: ${cause}`)],
  nextSteps: [restoreStep, rebuildStep],
});
