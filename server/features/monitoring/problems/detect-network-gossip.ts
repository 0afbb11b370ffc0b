// Reports nodes that the managers see as ready, but whose engines do not know each other or each other's tasks.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import { formatOverlayPorts } from '../../../hosts/preflight/pairs.ts';
import { findLostNodeAddress } from '../../../hosts/renames.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { restartEngineStep } from '../../../swarm/clusters/health/node-remedies.ts';
import type { BrokenPath, PathGroup } from '../../../swarm/overlay/assess-network.ts';
import type { GossipGap } from '../../../swarm/overlay/gossip.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { getNodeName, type NetworkContext, summarizePaths } from './network-finding.ts';
import type { DetectedProblem } from './problem.ts';

type CauseAndStep = Pick<DetectedProblem, 'cause' | 'next'>;

/** An older agent does not report a lost address as a fault, so only the broken gossip proves it. */
const explainLostAddress = ({ hosts }: NetworkContext, nodeId: string): CauseAndStep[] => {
  const host = hosts.findByMember(nodeId);
  const lost = host && findLostNodeAddress(host);
  if (!lost) return [];
  return [
    {
      cause: `the address of ${host.name} changed from ${lost.old} to ${lost.now}, but the other nodes still use the old one, so tasks on one side do not find those on the other`,
      next: viewStep(
        `Restart Docker on ${host.name}, which helps a worker unless it joined with a fixed address. Then see the other repairs`,
        skep.preflight([host.name]),
      ),
    },
  ];
};

/** An engine fetches all tables of its networks again when it starts. */
const explainMissingTasks = (
  context: NetworkContext,
  paths: readonly BrokenPath<GossipGap>[],
  state: Pick<SwarmState, 'service'>,
): CauseAndStep => {
  const formatEnds = (end: 'from' | 'to'): string =>
    formatSortedNames(paths.map((path) => getNodeName(context, path[end])));
  const services = paths
    .flatMap(({ detail }) => detail.serviceIds ?? [])
    .map((id) => state.service(context.cluster.id, id)?.name ?? id);
  return {
    cause: `Docker on ${formatEnds('from')} has not learned of the tasks of ${formatSortedNames(services)} on ${formatEnds('to')}, so their names do not resolve there`,
    next: {
      ...restartEngineStep(''),
      text: `Restart Docker on ${formatEnds('from')}, one node at a time. That restarts the tasks there too`,
    },
  };
};

export const detectBrokenGossip = (
  context: NetworkContext,
  { paths: allPaths, blamedIds }: PathGroup<GossipGap>,
  state: Pick<SwarmState, 'service'>,
): DetectedProblem[] => {
  if (allPaths.length === 0) return [];
  const { cluster } = context;
  const isLasting = allPaths.some(({ detail }) => detail.isLasting);
  const paths = allPaths.filter(
    ({ from, to, detail }) => !isLasting || detail.isLasting || blamedIds.has(from) || blamedIds.has(to),
  );
  const { base, isUsed, idleSeverity, usage, blamed, between, toTestStep } = summarizePaths(context, {
    paths,
    blamedIds,
  });
  const blocked = paths.filter(({ detail }) => detail.isPortBlocked);
  const reason =
    blocked.length > 0
      ? `7946/tcp is blocked ${summarizePaths(context, { paths: blocked, blamedIds }).directions}, so tasks on one side do not always find those on the other`
      : `gossip on port 7946 does not work ${between}, so tasks on one side do not find those on the other`;
  const advice =
    blocked.length > 0 ? '' : ' If they have been open for two minutes, restart Docker where it is cut off.';
  const endIds = new Set([...blamedIds, ...paths.flatMap(({ from, to }) => [from, to])]);
  return [
    {
      ...base,
      kind: 'GOSSIP_BROKEN',
      severity: isUsed ? 'ERROR' : idleSeverity,
      what: `overlay networks of ${cluster.name} do not ${blamed ? `reach ${blamed}` : `work ${between}`}`,
      cause: `${reason}${usage}`,
      next: toTestStep(
        `Open ${formatOverlayPorts(cluster.swarm?.dataPathPort)} in both directions ${between}.${advice} Then test the ports`,
      ),
      ...(paths.every(({ detail }) => detail.serviceIds) && explainMissingTasks(context, paths, state)),
      ...[...endIds].flatMap((id) => explainLostAddress(context, id))[0],
      // Young gaps open no problem, because nodes that restart in turn always leave some. They keep one open.
      graceMs: isLasting ? 0 : Number.POSITIVE_INFINITY,
    },
  ];
};
