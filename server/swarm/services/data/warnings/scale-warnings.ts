// Warns before further replicas write to a volume that one replica has had to itself.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { findContestedMounts } from '../../../nodes/impact/contested-mounts.ts';
import { concurrentWritersLabel, formatMount } from '../../../nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../nodes/impact/remedies.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import type { WorkloadReader } from '../../../nodes/workload.ts';
import { toImpactTasks } from '../../impact-state.ts';
import { getReplicas, type ServiceChange } from './start-warnings.ts';

export const warnAboutScaleUp = async (
  workload: Pick<WorkloadReader, 'readResources'>,
  cluster: Cluster,
  { read, spec }: ServiceChange,
): Promise<Warning[]> => {
  const replicas = getReplicas(spec);
  if (!read || !spec || replicas <= getReplicas(read.stored.spec)) return [];
  const { id, name } = read.service;
  const [current, updated] = [toImpactService(id, read.stored.spec), toImpactService(id, spec)];
  const mounts = updated.mounts.filter(
    ({ isExclusive, source }) => isExclusive && current.mounts.some((mount) => mount.source === source),
  );
  if (mounts.length === 0) return [];
  const service = { ...updated, mounts, image: null };
  const nodes = [...cluster.nodes.values()];
  const tasks = toImpactTasks(read.tasks).filter(({ nodeId, isEnding }) => nodeId !== null && !isEnding);
  const nodeIds = new Set(tasks.map(({ nodeId }) => nodeId));
  const resources = await workload.readResources(
    { nodes: nodes.filter((node) => nodeIds.has(node.id)), tasks },
    [service],
  );
  const contested = findContestedMounts({ nodes, tasks, resources }, service, replicas);
  if (contested.length === 0) return [];
  const risk = `write to the ${formatNames(contested.map(formatMount), 3)} at once, which can corrupt a database`;
  const allowStep = suggestLabelInSpec(concurrentWritersLabel);
  return [
    {
      code: 'TWO_WRITERS',
      dataRisk: 'TWO_WRITERS',
      message: `with ${replicas} replicas, two tasks of ${name} may ${risk}. ${allowStep.text}. Otherwise, use fewer replicas`,
      target: id,
      title: `two tasks of ${name} may write to the same data`,
      subjects: [
        serviceSubject({ serviceId: id, name }, `gets ${replicas} replicas, so two tasks may ${risk}`),
      ],
      nextSteps: [nextStep('Use fewer replicas'), allowStep],
    },
  ];
};
