// Says what to do about a node whose host has lost its address, or got it too late. Docker looks a worker's address up
// at each start, unless the join named one (moby daemon/cluster, newNodeRunner). A manager's address is in the raft log.
import type { Host } from '../../../hosts/host.ts';
import { toRejoinCommand } from '../../../hosts/rejoin-command.ts';
import { type NextStep, nextStep, type SkepCommand, viewStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ObservedNode } from '../cluster.ts';
import type { AddressFault } from './node-faults.ts';

type Remedy = { reason: string; next: NextStep };

/** `pins` keep the services that have none yet with their data on the node. */
type Member = { node: ObservedNode; host: Host; pins?: readonly SkepCommand[] };

const restartCommand = 'systemctl restart docker';

/** The old node is removed last, so that the services wait as briefly as possible. */
export const toTemporaryRejoinStep = ({ node, host, pins = [] }: Member): NextStep =>
  viewStep(
    `Join ${host.name} again as a new node. It keeps its data and pins, and its tasks stop meanwhile`,
    chain(
      ...pins,
      skep.leaveTemporarily(host.name, host.id),
      toRejoinCommand(host.name, node, node.role),
      skep.removeNodes([node.id]),
    ),
  );

export const remedyLostAddress = (member: Member, { address, newAddress, isFixed }: AddressFault): Remedy => {
  const { node, host } = member;
  if (newAddress === null)
    return {
      reason: `it no longer has the address ${address}, at which the other nodes expect it`,
      next: nextStep(
        `Give ${host.name} the address ${address} back: start its interface or VPN. To see its addresses, run there`,
        'ip -brief address',
      ),
    };
  const reason = `its address changed from ${address} to ${newAddress}, but the other nodes still use the old one`;
  if (node.managerStatus)
    return {
      reason: `${reason}. Docker cannot change the address of a manager`,
      next: toTemporaryRejoinStep(member),
    };
  if (isFixed)
    return {
      reason: `${reason}. Docker has kept it through a restart, because the join named it`,
      next: toTemporaryRejoinStep(member),
    };
  return {
    reason,
    next: nextStep(
      `Restart Docker on ${host.name}, which stops its tasks. It then uses the new address, unless it joined with a fixed address`,
      restartCommand,
    ),
  };
};

export const remedyUnstartedOverlay = (name: string, address?: string): Remedy => ({
  reason: `Docker could not open port 7946 when it started. That happens if the address ${address ?? 'of the node'} is still missing then, as with a VPN that starts after Docker`,
  next: nextStep(
    `Make Docker on ${name} start after the interface with that address. Then restart Docker, which stops its tasks`,
    restartCommand,
  ),
});
