// Keeps the node of a replacement from taking tasks, and explains why and how to accept the loss of the data.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Host } from '../../../../hosts/host.ts';
import type { Guard, Warning } from '../../../../operations/operation.ts';
import { listSubjects } from '../../../../operations/task-effect.ts';
import { formatSubject, type Subject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import {
  mutationStep,
  type NextStep,
  nextStep,
  repeatStep,
  type SkepCommand,
  stepView,
} from '../../../../platform/next-step.ts';
import { chain, withFlags } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Availability, NodeObservation } from '../../../clusters/observe/observation.ts';
import { formatMount } from '../../../nodes/impact/local-data.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import { type EmptyStartWarningDeps, suggestRestoringData } from './empty-start-warnings.ts';
import { createEmptyStartFinder, type EmptyStart } from './empty-starts.ts';

type Hold = {
  /** The name of the host after the replacement. */
  name: string;
  node: NodeObservation;
  availability: Availability;
  /** The nodes of the cluster after the replacement. */
  nodes: readonly NodeObservation[];
};

const toSubject = (start: EmptyStart): Subject =>
  serviceSubject(
    start,
    `${start.isCertain ? 'would' : 'may'} start without the ${formatNames([...new Set(start.localData.map((data) => `${formatMount(data)} from ${data.hostname}`))], 3)}`,
  );

/** A node that has not joined yet has no id. */
export const toActivation = ({ node, nodes }: Pick<Hold, 'node' | 'nodes'>): SkepCommand => {
  const isAmbiguous = toNodeReference(node, nodes) !== node.hostname;
  const isListed = nodes.some(({ id }) => id === node.id);
  return skep.activateNode(isAmbiguous ? (isListed ? node.id : 'NODE') : node.hostname, node.id);
};

const overrideFlags = "--override local-data --reason 'the data is restored or not needed'";

const formatState = ({ name, availability }: Hold): string =>
  `${name} stays ${availability === 'PAUSE' ? 'paused' : 'drained'}`;

export const describeHold = (
  hold: Hold,
  starts: readonly EmptyStart[],
): { title: string; subjects: Subject[]; restore: NextStep; accept: NextStep } => {
  const names = starts.map(({ name }) => name).sort();
  const verb = starts.every(({ isCertain }) => isCertain) ? 'would' : 'may';
  const acceptable = starts.filter(({ isAcceptable }) => isAcceptable);
  const accepts = acceptable.map(({ name }) => skep.acceptMove(name));
  const isListed = hold.nodes.some(({ id }) => id === hold.node.id);
  const view = stepView(
    'DATA_ACCEPTANCE',
    [hold.node.id, ...acceptable.map(({ serviceId }) => serviceId)].join(),
  );
  const flags = starts.some(({ needsOverride }) => needsOverride) ? [overrideFlags] : [];
  const text = `Accept the data that ${hold.name} has, even if that is none, and activate it`;
  const command = chain(...accepts, withFlags(toActivation(hold), ...flags));
  return {
    title: `${formatState(hold)}, because ${formatNames(names, 3)} ${verb} start there without ${names.length === 1 ? 'its' : 'their'} data`,
    subjects: listSubjects(starts, toSubject),
    restore: suggestRestoringData(hold.name),
    accept: isListed ? { ...mutationStep(text, command), view } : nextStep(text, command),
  };
};

/** @param starts is empty if Skep cannot tell which services would start without their data. */
export const warnAboutHold = (hostId: string, hold: Hold, starts: readonly EmptyStart[]): Warning => {
  if (starts.length === 0) {
    const title = `${formatState(hold)}, because Skep cannot rule out that a service starts there without its data`;
    const activate = nextStep('Check the services that wait, then activate it', toActivation(hold));
    return withMessage({ code: 'LOCAL_DATA', target: hostId, title, nextSteps: [activate] });
  }
  const { title, subjects, restore, accept } = describeHold(hold, starts);
  return withMessage(
    { code: 'LOCAL_DATA', target: hostId, title, subjects, nextSteps: [restore, accept] },
    `${formatState(hold)}: ${formatNames(subjects.map(formatSubject))}`,
  );
};

/**
 * Returns the guard LOCAL_DATA if the host is a replacement on which a service would start without its data.
 * @param node the node that is to become active. It is a predicted one if the host has yet to join.
 */
export const checkHold = (
  deps: EmptyStartWarningDeps,
  clusterId: string,
  node: NodeObservation,
  host: Host | null = deps.hosts.findByMember(node.id),
): Guard | null => {
  const cluster = deps.clusters.find(clusterId);
  if (!cluster || !host || host.replaces.length === 0) return null;
  const starts = createEmptyStartFinder(
    deps,
    cluster,
  )?.({ hostId: host.id, node, predecessors: host.replaces });
  if (!starts) {
    const title = `Skep has not read the services, so one may start on ${host.name} without its data`;
    return { guard: 'LOCAL_DATA', message: title, title, nextSteps: [nextStep('Try again in a moment')] };
  }
  if (starts.length === 0) return null;
  const hold = { name: host.name, node, availability: node.availability, nodes: [...cluster.nodes.values()] };
  const { title, subjects, restore, accept } = describeHold(hold, starts);
  const join = repeatStep(
    'Join it as a drained node. Its problem then says how to accept its data',
    '--availability drain',
  );
  const step = cluster.nodes.has(node.id) ? accept : join;
  return withMessage({ guard: 'LOCAL_DATA', title, subjects, nextSteps: [restore, step] });
};
