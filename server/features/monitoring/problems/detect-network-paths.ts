// Reports the paths between nodes on which the packets of overlay networks are lost.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { DataPathFault } from '../../../hosts/preflight/data-path-faults.ts';
import { mtuOption } from '../../../hosts/preflight/overlay-mtu.ts';
import { formatOverlayPorts } from '../../../hosts/preflight/pairs.ts';
import { explainMismatches } from '../../../hosts/preflight/source-address-findings.ts';
import { isPathUsed, type NetworkAssessment, type PathGroup } from '../../../swarm/overlay/assess-network.ts';
import { getNodeName, type NetworkContext, summarizePaths } from './network-finding.ts';
import type { DetectedProblem } from './problem.ts';

const maxNamedSenders = 3;

const isHarmful = ({ paths }: PathGroup<DataPathFault>): boolean =>
  paths.some((path) => isPathUsed(path) && !path.detail.isGuessed);

const explainGuess = ({ paths }: PathGroup<DataPathFault>): string =>
  paths.every(({ detail }) => detail.isGuessed)
    ? '. Skep tested the node addresses, so this does no harm if the nodes joined with another --data-path-addr'
    : '';

/** @param isGossipBroken whether gossip fails between the same nodes, so that the firewall closes more than one port. */
const detectBlockedPaths = (
  context: NetworkContext,
  group: PathGroup<DataPathFault>,
  isGossipBroken: boolean,
): DetectedProblem[] => {
  const [first] = group.paths;
  if (!first) return [];
  const { base, idleSeverity, usage, blamed, between, directions, toTestStep } = summarizePaths(
    context,
    group,
  );
  const [port, allPorts] = [`${first.detail.port}/udp`, formatOverlayPorts(first.detail.port)];
  return [
    {
      ...base,
      kind: 'DATA_PATH_BLOCKED',
      severity: isHarmful(group) ? 'ERROR' : idleSeverity,
      what: `overlay networks of ${context.cluster.name} lose ${blamed ? `the traffic of ${blamed}` : `all traffic ${between}`}`,
      cause: `${port} is blocked ${directions}${isGossipBroken ? ', and gossip on port 7946 fails too' : ''}${explainGuess(group) || usage}`,
      next: toTestStep(
        isGossipBroken
          ? `Open ${allPorts} in both directions ${between}, and for every other node. Then test the ports`
          : `Open ${port} ${directions}, in the firewalls of these hosts and between them. Every node must reach every other on ${allPorts}. Check 7946/udp yourself, because Skep cannot test it. Then test the ports`,
      ),
    },
  ];
};

const detectNarrowPaths = (context: NetworkContext, group: PathGroup<DataPathFault>): DetectedProblem[] => {
  const [narrowest] = group.paths
    .flatMap(({ detail }) => (detail.kind === 'MTU_LOW' ? [detail] : []))
    .sort((a, b) => a.mtu - b.mtu);
  if (!narrowest) return [];
  const { mtu, requiredMtu } = narrowest;
  const { base, idleSeverity, usage, blamed, between, directions, toTestStep } = summarizePaths(
    context,
    group,
  );
  const names = group.paths.flatMap(({ networks }) => networks ?? []);
  const networks =
    names.length > 0
      ? `the ${new Set(names).size === 1 ? 'network' : 'networks'} ${formatSortedNames(names)}`
      : 'the overlay networks';
  return [
    {
      ...base,
      kind: 'PATH_MTU_LOW',
      severity: isHarmful(group) ? 'WARNING' : idleSeverity,
      what: `overlay networks of ${context.cluster.name} lose large packets ${blamed ? `of ${blamed}` : between}`,
      cause: `they send packets of ${requiredMtu} bytes, but the MTU is ${mtu} ${directions}, so large requests and responses hang${explainGuess(group) || usage}`,
      next: toTestStep(
        `Raise the MTU ${between} to ${requiredMtu}, or limit ${networks} to ${mtu}: create each network that exceeds it again with --opt ${mtuOption}=${quoteForShell(mtu)}. Then test the path`,
      ),
    },
  ];
};

/** The step repairs one sender. The problem then continues with the next. */
const detectWrongSources = (context: NetworkContext, group: PathGroup<DataPathFault>): DetectedProblem[] => {
  const explanations = explainMismatches(
    group.paths.flatMap(({ from, to, detail }) =>
      detail.kind === 'WRONG_SOURCE'
        ? {
            ...detail,
            hostId: detail.from,
            from: getNodeName(context, from),
            to: getNodeName(context, to),
            isGuessed: detail.isGuessed === true,
          }
        : [],
    ),
  );
  const [first] = explanations;
  if (!first) return [];
  const { base, idleSeverity, usage, blamed, between, toTestStep } = summarizePaths(context, group);
  const named = explanations.slice(0, maxNamedSenders).map(({ description }) => description);
  const rest = explanations.length > maxNamedSenders ? '. More nodes have the same fault' : '';
  return [
    {
      ...base,
      kind: 'SOURCE_ADDRESS_MISMATCH',
      severity: isHarmful(group) ? 'ERROR' : idleSeverity,
      what: `overlay networks of ${context.cluster.name} lose ${blamed ? `the traffic of ${blamed}` : `all traffic ${between}`}`,
      cause: `${named.join('; ')}${rest}${usage}`,
      next: first.repair,
      alternative: toTestStep('Test the paths, and list the repair for each node'),
    },
  ];
};

/** Whether gossip fails on a path whose data path is broken too. */
export const isGossipAlsoBroken = (
  assessment: NetworkAssessment,
  cause: 'DATA_PATH_BLOCKED' | 'SOURCE_ADDRESS_MISMATCH',
): boolean => {
  const gossip = assessment.GOSSIP_BROKEN;
  const pairs = new Set(
    assessment[cause].paths.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]),
  );
  return gossip.paths.some(({ from, to, detail }) => !detail.serviceIds && pairs.has(`${from} ${to}`));
};

export const detectDataPathProblems = (
  context: NetworkContext,
  assessment: NetworkAssessment,
): DetectedProblem[] => [
  ...detectWrongSources(context, assessment.SOURCE_ADDRESS_MISMATCH),
  ...detectBlockedPaths(
    context,
    assessment.DATA_PATH_BLOCKED,
    isGossipAlsoBroken(assessment, 'DATA_PATH_BLOCKED'),
  ),
  ...detectNarrowPaths(context, assessment.PATH_MTU_LOW),
];
