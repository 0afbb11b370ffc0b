// Warns if a service takes over the data of one that has left the stack file but keeps running, as after a rename.

import type { Json } from '../../../../../shared/json.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { repeatStep } from '../../../../platform/next-step.ts';
import {
  concurrentWritersLabel,
  formatMount,
  type StorageMount,
} from '../../../../swarm/nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../../swarm/nodes/impact/remedies.ts';
import { toImpactService } from '../../../../swarm/nodes/impact/state.ts';
import { getReplicas } from '../../../../swarm/services/data/warnings/start-warnings.ts';
import { indexByName } from '../by-name.ts';
import { findOrphanedServices } from './plan-services.ts';
import type { StackPlan } from './plan-stack.ts';
import { isServiceStep } from './step.ts';

/** A source that contains the service's name or id differs for each service. */
const listWrittenMounts = (spec: Json | undefined): StorageMount[] =>
  spec && getReplicas(spec) > 0
    ? toImpactService('', spec).mounts.filter(
        ({ isExclusive, source }) => isExclusive && !source.includes('.Service.'),
      )
    : [];

const writesTo = (spec: Json | undefined, { source }: StorageMount): boolean =>
  listWrittenMounts(spec).some((mount) => mount.source === source);

export const warnAboutOrphanedWriters = ({ stack, steps, current }: StackPlan): Warning[] => {
  const serviceSteps = steps.filter(isServiceStep);
  const [live, planned] = [indexByName(current.services), indexByName(serviceSteps)];
  const orphans = findOrphanedServices(stack, current).filter(
    ({ name }) => planned.get(name)?.does !== 'REMOVE',
  );
  if (orphans.length === 0) return [];
  return serviceSteps.flatMap(({ id, name, write }) => {
    const added = listWrittenMounts(write?.spec).filter((mount) => !writesTo(live.get(name)?.spec, mount));
    return orphans.flatMap((orphan): Warning[] => {
      const mount = added.find((item) => writesTo(orphan.spec, item));
      if (!mount) return [];
      const detail = `mounts the ${formatMount(mount)}, to which ${orphan.name} still writes. Two writers can corrupt a database`;
      return [
        withMessage(
          {
            code: 'TWO_WRITERS',
            dataRisk: 'TWO_WRITERS',
            target: id ?? name,
            title: `${name} and ${orphan.name} may write to the same data`,
            subjects: [serviceSubject({ serviceId: id, name }, detail)],
            nextSteps: [
              repeatStep(
                `If ${name} replaces ${orphan.name}, deploy with the option that removes old services, which removes ${orphan.name} first`,
                '--prune',
              ),
              suggestLabelInSpec(concurrentWritersLabel),
            ],
          },
          `${name} ${detail}`,
        ),
      ];
    });
  });
};
