// Names the services whose data a new line puts at risk, because nothing keeps them off its nodes.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import type { JoinLineSettings } from '../../../hosts/join-lines.ts';
import type { Warning } from '../../../operations/operation.ts';
import { withMessage } from '../../../platform/finding.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { predictNode } from '../../../swarm/membership/join/future-node.ts';
import { findPinHosts } from '../../../swarm/services/data/pins/offer.ts';
import type { EmptyStartDeps } from '../../../swarm/services/data/warnings/empty-starts.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';

export type UnpinnedDataDeps = EmptyStartDeps;

const maxSteps = 10;

/** Only the role and the labels of a line's nodes are known. Any other constraint may fit, unless it names one node. */
const isDecidable = (constraint: string): boolean =>
  /^\s*node\.(role|labels\.|id|hostname)/i.test(constraint);

export const warnAboutUnpinnedData = (
  { state, dataTracker }: UnpinnedDataDeps,
  cluster: Cluster,
  labels: JoinLineSettings['labels'],
): Warning[] => {
  if (state.readAt(cluster.id).tasks === null) {
    const message = `Skep has not read the services of ${cluster.name}, so it cannot tell which have unpinned data`;
    return [{ code: 'WORKLOAD_UNKNOWN', message, target: null }];
  }
  const node = predictNode({ id: '', name: '', report: null }, { role: 'WORKER', labels });
  const exposed = state.services(cluster.id).flatMap((service) => {
    if (service.mounts.length === 0 || followsPin(service)) return [];
    const { mode, mounts, constraints } = toCachedImpactService(service, state.tasks(cluster.id, service.id));
    const local = mounts.filter(({ holdsData, isDeclaredShared }) => holdsData && !isDeclaredShared);
    // Each task of a global service has data of its own.
    if (mode === 'GLOBAL' || mode === 'GLOBAL_JOB' || local.length === 0) return [];
    return matchesAllConstraints(constraints.filter(isDecidable), node) ? [{ service, local }] : [];
  });
  if (exposed.length === 0) return [];
  const names = exposed.map(({ service }) => service.name);
  const title = `${formatNames(names)} ${names.length === 1 ? 'has' : 'have'} local data and no pin`;
  return [
    withMessage(
      {
        code: 'LOCAL_DATA',
        target: null,
        title,
        subjects: exposed.map(({ service: { id, name }, local }) => ({
          kind: 'SERVICE',
          id,
          name,
          detail: `could start on a new node without ${formatNames(local.map(({ source }) => source || 'its volume'))}`,
        })),
        nextSteps: exposed
          .slice(0, maxSteps)
          .map(({ service: { id, name } }) =>
            findPinHosts({ state, dataTracker }, cluster, id)
              ? mutationStep(`Pin ${name} to its data`, skep.pinService(name), cluster.id)
              : nextStep(`Add a constraint that keeps ${name} on the nodes with its data`),
          ),
      },
      `${title}, so Docker could start ${names.length === 1 ? 'it' : 'them'} empty on a node of this install command`,
    ),
  ];
};
