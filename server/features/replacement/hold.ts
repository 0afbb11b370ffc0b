// Explains why the node of a replacement takes no tasks, and how to accept the loss of the data.
import { sh } from '../../../shared/shell-quote.ts';
import type { Warning } from '../../operations/operation.ts';
import { listSubjects } from '../../operations/task-effect.ts';
import { formatSubject, type Subject, serviceSubject } from '../../platform/finding.ts';
import { formatNames } from '../../platform/format-names.ts';
import { formatNextStep, inOwnCluster, type NextStep, nextStep, stepView } from '../../platform/next-step.ts';
import type { Availability, NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import { formatMount } from '../../swarm/nodes/impact/local-data.ts';
import { suggestRestoringData } from '../../swarm/services/inventory/empty-start-warnings.ts';
import type { EmptyStart } from '../../swarm/services/inventory/empty-starts.ts';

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

const formatActivation = ({ node, nodes }: Hold): string => {
  const isAmbiguous = nodes.some(({ id, hostname }) => id !== node.id && hostname === node.hostname);
  const isListed = nodes.some(({ id }) => id === node.id);
  return sh`skep node update --availability active ${isAmbiguous ? (isListed ? node.id : 'NODE') : node.hostname}`;
};

const formatState = ({ name, availability }: Hold): string =>
  `${name} stays ${availability === 'PAUSE' ? 'paused' : 'drained'}`;

export const describeHold = (
  hold: Hold,
  starts: readonly EmptyStart[],
): { title: string; subjects: Subject[]; restore: NextStep; accept: NextStep } => {
  const names = starts.map(({ name }) => name).sort();
  const verb = starts.every(({ isCertain }) => isCertain) ? 'would' : 'may';
  const acceptable = starts.filter(({ isAcceptable }) => isAcceptable);
  const accepts = acceptable.map(({ name }) => sh`skep service accept-move ${name}`);
  const isListed = hold.nodes.some(({ id }) => id === hold.node.id);
  const view = stepView(
    'DATA_ACCEPTANCE',
    [hold.node.id, ...acceptable.map(({ serviceId }) => serviceId)].join(),
  );
  return {
    title: `${formatState(hold)}, because ${formatNames(names, 3)} ${verb} start there without ${names.length === 1 ? 'its' : 'their'} data`,
    subjects: listSubjects(starts, toSubject),
    restore: suggestRestoringData(hold.name),
    accept: {
      ...nextStep(
        `Accept the data that ${hold.name} has, even if that is none, and activate it`,
        [...accepts, formatActivation(hold)].join(' && '),
        accepts.length === 0 && isListed
          ? inOwnCluster('setNodeAvailability', { nodes: [hold.node.id], availability: 'ACTIVE' })
          : null,
      ),
      ...(isListed && { view }),
    },
  };
};

/** @param starts is empty if Skep cannot tell which services would start without their data. */
export const warnAboutHold = (hostId: string, hold: Hold, starts: readonly EmptyStart[]): Warning => {
  if (starts.length === 0) {
    const title = `${formatState(hold)}, because Skep cannot rule out that a service starts there without its data`;
    const activate = nextStep('Check the services that wait, then activate it', formatActivation(hold));
    const message = `${title}. ${formatNextStep(activate)}`;
    return { code: 'LOCAL_DATA', message, target: hostId, title, nextSteps: [activate] };
  }
  const { title, subjects, restore, accept } = describeHold(hold, starts);
  return {
    code: 'LOCAL_DATA',
    message: `${formatState(hold)}: ${formatNames(subjects.map(formatSubject))}. ${restore.text}. ${formatNextStep(accept)}`,
    target: hostId,
    title,
    subjects,
    nextSteps: [restore, accept],
  };
};
