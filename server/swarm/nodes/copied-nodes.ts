// Describes a node that several machines run after one was copied, and refuses changes to it. Skep cannot know which
// machine is the original, so it shows the facts and offers a step for each answer.

import { formatNames } from '../../../shared/format-names.ts';
import { listCandidateAddresses, stripPort } from '../../hosts/addresses.ts';
import { isServingManager, listCopies } from '../../hosts/copies.ts';
import type { Host } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Rule } from '../../operations/rules.ts';
import { Failure } from '../../platform/failure.ts';
import { hostSubject, type Subject } from '../../platform/finding.ts';
import { formatNextStep, mutationStep, type NextStep, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';

export type CopyDeps = Pick<ClusterDeps, 'clusters' | 'hosts'>;
export type CopyCheckDeps = CopyDeps & { waitForAgents(operation: Operation): Promise<void> };

type CopiedNode = {
  /** The host on which Skep saw the node first comes first. */
  hosts: [Host, ...Host[]];
  title: string;
  /** Each host with the facts that help to tell the original. */
  subjects: Subject[];
  nextSteps: [NextStep, ...NextStep[]];
};

/** A copy may still advertise the address of its original, so only an address of the machine itself counts. */
const findOwnAddress = ({ report }: Host): string | undefined =>
  report?.addresses.find(({ address }) => address === report.swarm?.nodeAddress)?.address ??
  (report ? listCandidateAddresses(report)[0]?.address : undefined);

export const hasRaftAddress = ({ managerStatus }: ObservedNode, { report }: Host): boolean =>
  report?.addresses.some(({ address }) => address === stripPort(managerStatus?.address ?? '')) ?? false;

/** Whether the managers would lose a member if this host left, while the remaining ones kept its node. */
export const isNeededAsManager = (node: ObservedNode, host: Host, remaining: readonly Host[]): boolean =>
  isServingManager(host) ||
  (hasRaftAddress(node, host) && !remaining.some((other) => hasRaftAddress(node, other)));

/** Returns `a and b` for two items, which is the usual case. */
const formatPair = (items: readonly string[]): string =>
  items.length === 2 ? items.join(' and ') : formatNames(items);

const suggestKeeping = (
  node: ObservedNode,
  original: Host,
  hosts: readonly Host[],
  allHosts: readonly Host[],
): NextStep[] => {
  const copies = hosts.filter((host) => host !== original);
  if (copies.some((copy) => isNeededAsManager(node, copy, [original]))) return [];
  return [
    mutationStep(
      `If ${original.name} is the original, take ${formatPair(copies.map(({ name }) => name))} out of the swarm`,
      skep.leaveSwarm(
        copies.map((copy) => toHostReference(copy, allHosts)),
        copies.map(({ id }) => id),
      ),
    ),
  ];
};

/** Returns null unless several connected hosts report the node. */
export const describeCopiedNode = (
  registry: CopyDeps['hosts'],
  cluster: Cluster,
  node: ObservedNode,
): CopiedNode | null => {
  const hadNodeFirst = ({ id }: Host): boolean => id === node.hostId;
  const [first, ...others] = listCopies(registry, node.id).sort(
    (a, b) => Number(hadNodeFirst(b)) - Number(hadNodeFirst(a)) || (a.name < b.name ? -1 : 1),
  );
  if (!first) return null;
  const hosts: CopiedNode['hosts'] = [first, ...others];
  const listFacts = (host: Host): string[] => [
    `has the address ${findOwnAddress(host) ?? 'unknown'}`,
    ...(hadNodeFirst(host) ? ['reported the node first'] : []),
    ...(isServingManager(host) ? ['works as its manager'] : []),
  ];
  const [step, alternative] = hosts.flatMap((host) => suggestKeeping(node, host, hosts, registry.list()));
  // No host can simply leave if the only manager was copied.
  const adviceStep = viewStep(
    'Each leads a swarm of its own. See how to stop the wrong one',
    skep.showAdvice(cluster.name),
  );
  return {
    hosts,
    title: `${formatPair(hosts.map(({ name }) => name))} report the same node`,
    subjects: hosts.map((host) => hostSubject(host, formatPair(listFacts(host)))),
    nextSteps: [step ?? adviceStep, ...(alternative ? [alternative] : [])],
  };
};

/**
 * @param consequence continues the title, such as `so Skep does not change it`.
 * @throws Failure NODE_COPIED
 */
export const assertNotCopied = (
  { clusters, hosts }: CopyDeps,
  nodeId: string,
  consequence = 'so Skep does not change it',
): void => {
  if (listCopies(hosts, nodeId).length === 0) return;
  const cluster = clusters.findByNode(nodeId);
  const node = cluster?.nodes.get(nodeId);
  const copied = cluster && node && describeCopiedNode(hosts, cluster, node);
  if (!copied) return;
  const { subjects, nextSteps } = copied;
  const title = `${copied.title}, ${consequence}`;
  const hint = nextSteps.map(formatNextStep).join('. ');
  throw new Failure('NODE_COPIED', title, hint, { title, subjects, nextSteps });
};

/** Refuses a write to a node that several hosts report. */
export const createCloneRule = (deps: CopyCheckDeps): Rule => ({
  assertAllowed: async (operation, { nodes }) => {
    // An install command acts only on a node from its own join, so a later claim by another host must not stop it.
    if (!nodes || nodes.allowsClones || operation.actor.kind === 'INSTALL_LINE') return;
    const nodeIds = nodes.targets.flatMap(
      ({ kind, id }) => (kind === 'NODE' ? id : deps.hosts.find(id ?? '')?.report?.swarm?.nodeId) ?? [],
    );
    // An operation that a restart has interrupted is validated as soon as a manager's agent is back.
    if (nodeIds.some((id) => deps.hosts.listByNode(id).length > 1)) await deps.waitForAgents(operation);
    for (const nodeId of nodeIds) assertNotCopied(deps, nodeId);
  },
});
