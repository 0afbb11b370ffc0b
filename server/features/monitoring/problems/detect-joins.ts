// Detects the joins of install commands that keep failing, have left their node drained, or have ended with a warning.

import { formatNames } from '../../../../shared/format-names.ts';
import { capitalize } from '../../../../shared/wording.ts';
import { isStillMember, maxQuietFailures } from '../../../hosts/auto-join.ts';
import { type AutoJoin, getHostClusterId, getHostNodeId, type Host } from '../../../hosts/host.ts';
import { toHostReference, toReplaceCommand } from '../../../hosts/host-reference.ts';
import { findSubnetOverlaps } from '../../../hosts/preflight/address-pool.ts';
import { checkRootless } from '../../../hosts/preflight/check-hosts.ts';
import { mutationStep, nextStep, stepView, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { findPinHosts } from '../../../swarm/services/data/pins/offer.ts';
import type { JoinHoldDeps } from '../../machines/auto-join/holds.ts';
import { type DetectedProblem, type Explanation, getProblemId } from './problem.ts';

/** An engine or a cluster that is still starting takes less than this. */
const waitingGraceMs = 600_000;

const detectFailedJoin = (
  { hosts, clusters }: JoinHoldDeps,
  host: Host,
  autoJoin: AutoJoin,
): DetectedProblem[] => {
  const { state, failures, cause, since } = autoJoin;
  const nodeId = getHostNodeId(host) ?? '';
  const node = clusters.findByNode(nodeId)?.nodes.get(nodeId);
  // Skep has stopped trying, and a person has dealt with the host.
  if (state === 'FAILED' && (host.retiredAt || (node && node.availability !== 'DRAIN'))) return [];
  if (!cause || host.status !== 'CONNECTED') return [];
  // INSTALL_LINE_SUSPENDED reports this wait, with the command that ends it.
  if (state === 'WAITING' && cause.code === 'RESTORED' && failures < maxQuietFailures) return [];
  const reference = toHostReference(host, hosts.list());
  const revoke = nextStep(
    'If you do not know this host, revoke it',
    skep.revokeHost(reference),
    stepView('NODE', host.id),
  );
  const finish = node
    ? viewStep('Check its labels, then activate it', skep.inspectNode(node.id))
    : nextStep('Join it yourself', skep.joinSwarm(reference), stepView('NODE', host.id));
  const retry = cause.operationId
    ? viewStep(
        'Remove the cause, and Skep joins it within 5 minutes. See the last attempt',
        skep.showOperation(cause.operationId),
      )
    : nextStep('Remove the cause, and Skep joins it by itself');
  return [
    {
      kind: 'JOIN_FAILED',
      severity: 'WARNING',
      clusterId: getHostClusterId(host),
      subject: { kind: 'HOST', id: host.id, name: host.name },
      what: `the install command ${state === 'FAILED' ? 'did not' : 'cannot'} join ${host.name}`,
      since: new Date(since),
      cause: cause.message,
      next: state === 'FAILED' ? finish : retry,
      alternative: revoke,
      graceMs: state === 'WAITING' && failures < maxQuietFailures ? waitingGraceMs : 0,
    },
  ];
};

const explainHold = (
  { hosts, state, dataTracker }: JoinHoldDeps,
  cluster: Cluster,
  host: Host,
  node: ObservedNode,
  { cause, heldFor = [] }: AutoJoin,
): Explanation => {
  const activate = (text: string) => viewStep(text, skep.activateNode(node.id));
  const services = heldFor.flatMap((id) => state.service(cluster.id, id) ?? []);
  const [[first], names] = [services, services.map(({ name }) => name)];
  if (cause?.code === 'LOCAL_DATA' && first)
    return {
      cause: `${formatNames(names, 3)} would start there without ${names.length === 1 ? 'its' : 'their'} data`,
      next: findPinHosts({ state, dataTracker }, cluster, first.id)
        ? mutationStep(
            `Pin ${first.name} to its data. Skep then activates the node`,
            skep.pinService(first.name),
            cluster.id,
          )
        : nextStep(
            `Add a constraint that keeps ${first.name} off ${node.hostname}. Skep then activates the node`,
            skep.addConstraint(first.name, `node.id!=${node.id}`),
          ),
      alternative: activate('Activate the node, and let it start empty'),
    };
  const namesake = cause?.code === 'NAME_TAKEN' ? cluster.nodes.get(heldFor[0] ?? '') : undefined;
  const old = hosts.find(namesake?.hostId ?? '');
  const explanation = { cause: cause?.message ?? 'its install command has not activated it' };
  if (!old || namesake?.status.state !== 'DOWN')
    return {
      ...explanation,
      next: activate('If no service with data can start there by mistake, activate it'),
    };
  return {
    ...explanation,
    next: mutationStep(
      `If it replaces ${old.name}, say so. That starts no service without its data`,
      toReplaceCommand(old, host, hosts.list()),
    ),
    alternative: activate(`Activate it, although the services of ${old.name} may start empty`),
  };
};

const detectHeldJoin = (deps: JoinHoldDeps, host: Host, autoJoin: AutoJoin): DetectedProblem[] => {
  const cluster = deps.clusters.findByNode(autoJoin.nodeId ?? '');
  const node = cluster?.nodes.get(autoJoin.nodeId ?? '');
  if (!cluster || cluster.readError || node?.availability !== 'DRAIN' || node.status.state !== 'READY')
    return [];
  return [
    {
      kind: 'JOIN_HELD',
      severity: 'WARNING',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id: node.id, name: host.name },
      what: `${host.name} has joined, but stays drained`,
      since: null,
      ...explainHold(deps, cluster, host, node, autoJoin),
      graceMs: 0,
    },
  ];
};

/** Repeats the checks that warned, so that the problem ends with its cause. Ports and clocks have their own kinds. */
const detectJoinWarning = ({ state }: JoinHoldDeps, host: Host): DetectedProblem[] => {
  const codes = host.autoJoin?.warnings?.map(({ code }) => code);
  const clusterId = getHostClusterId(host);
  if (!codes || !clusterId || host.status !== 'CONNECTED' || !isStillMember(host)) return [];
  const first = [
    ...checkRootless([host]),
    ...findSubnetOverlaps([host], state.networks(clusterId) ?? []),
  ].find(({ code }) => codes.includes(code));
  if (!first?.remedy) return [];
  return [
    {
      kind: 'JOIN_WARNING',
      severity: 'WARNING',
      clusterId,
      subject: { kind: 'HOST', id: host.id, name: host.name },
      what: `${host.name} has joined, but overlay networks do not work there as they should`,
      since: null,
      cause: first.message,
      next: nextStep(capitalize(first.remedy)),
      graceMs: 0,
    },
  ];
};

/** Returns all findings with those about joins. The note about a drained node would only advise to activate it. */
export const addJoinFindings = (deps: JoinHoldDeps, findings: DetectedProblem[]): DetectedProblem[] => {
  const added = deps.hosts.list().flatMap((host) => {
    const { autoJoin } = host;
    if (autoJoin?.state === 'JOINED') return detectJoinWarning(deps, host);
    if (autoJoin?.state === 'HELD') return detectHeldJoin(deps, host, autoJoin);
    const isOpen = autoJoin?.state === 'WAITING' || autoJoin?.state === 'FAILED';
    return isOpen ? detectFailedJoin(deps, host, autoJoin) : [];
  });
  if (added.length === 0) return findings;
  const problemIds = new Map(added.map((finding) => [finding.subject.id, getProblemId(finding)]));
  return [
    ...added,
    ...findings.map((finding) => {
      const coveredBy = finding.kind === 'NODE_DRAINED' && problemIds.get(finding.subject.id);
      return coveredBy ? { ...finding, coveredBy } : finding;
    }),
  ];
};
