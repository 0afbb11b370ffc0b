// A tie is a user's own constraint that names one node. The automatic pin of a tied service exists only for the hold, so
// it ends wherever it would keep the service from a node that the user's constraints allow.

import { getPinnedName, isPinConstraint } from '../../../../../shared/service-pins.ts';
import { isTemporaryConstraint } from '../../../../../shared/temporary-changes.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { matchesConstraint, parseConstraint } from '../../../tasks/constraints.ts';
import { listNodeIdsOfHosts } from './labels.ts';
import { listLastingConflicts } from './rules.ts';
import type { PinStore, ServicePin } from './store.ts';

type ConstrainedService = { name: string; constraints: readonly string[] };

/** A role or an ordinary label does not count, because the next node that joins may have it too. */
export const namesOneNode = ({ nodes }: Cluster, text: string): boolean => {
  if (getPinnedName(text) !== null)
    return [...nodes.values()].filter((node) => matchesConstraint(text, node)).length === 1;
  const constraint = parseConstraint(text);
  return constraint?.isEqual === true && /^node\.(?:id|hostname)$/i.test(constraint.key);
};

export const findTie = (cluster: Cluster, { name, constraints }: ConstrainedService): string | undefined =>
  constraints.find(
    (text) => !isPinConstraint(text, name) && !isTemporaryConstraint(text) && namesOneNode(cluster, text),
  );

export const findPinnedNode = (
  hosts: Pick<Hosts, 'find'>,
  { nodes }: Cluster,
  { hostIds }: ServicePin,
): ObservedNode | undefined => nodes.get(listNodeIdsOfHosts(hosts, hostIds)[0] ?? '');

/** Whether the pin was added for a tie, and the user's constraints now send the service to another node. */
export const hasTieMoved = (
  hosts: Pick<Hosts, 'find'>,
  cluster: Cluster,
  pin: ServicePin | null,
  service: ConstrainedService,
): boolean => {
  const tie = pin?.tie;
  if (!pin || tie === undefined) return false;
  const home = findPinnedNode(hosts, cluster, pin);
  if (!service.constraints.includes(tie)) return !home || listLastingConflicts(service, [home]).length > 0;
  // A tie to the pin of another service moves with that pin.
  return (
    home !== undefined &&
    !matchesConstraint(tie, home) &&
    [...cluster.nodes.values()].some((node) => matchesConstraint(tie, node) && node.status.state !== 'DOWN')
  );
};

/** Returns the constraints that decide whether the service runs on a new machine. The pin for a tie ends with its host. */
export const listConstraintsForNewHost = (
  pins: Pick<PinStore, 'find'>,
  { clusterId, name, constraints }: ConstrainedService & { clusterId: string },
): string[] =>
  constraints.filter((text) => !isPinConstraint(text, name) || pins.find(clusterId, name)?.tie === undefined);
