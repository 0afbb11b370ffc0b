// Warns when a change gives protected data the order start-first, or pins a service that has it. The harm comes only with
// a later update.

import { formatNames } from '../../../../../shared/format-names.ts';
import { hasPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { type Cluster, protectsData } from '../../../clusters/cluster.ts';
import {
  concurrentWritersLabel,
  formatMount,
  isPerSlot,
  type StorageMount,
} from '../../../nodes/impact/local-data.ts';
import { suggestLabelInSpec } from '../../../nodes/impact/remedies.ts';
import { type ImpactService, toImpactService } from '../../../nodes/impact/state.ts';
import { listStartFirstPolicies } from '../pins/replica-limit.ts';

/**
 * Returns the local mounts to which a task that starts first would write beside the old one. Replicas that already share
 * a volume are made for that, and a fixed host port keeps the new task off the node.
 */
export const listStartFirstMounts = ({
  mode,
  mounts,
  hostPorts = [],
  slotCount = 1,
}: Pick<ImpactService, 'mode' | 'mounts' | 'hostPorts' | 'slotCount'>): StorageMount[] =>
  mode === 'REPLICATED' && hostPorts.length === 0
    ? mounts.filter(
        (mount) => mount.isExclusive && !mount.isDeclaredShared && (slotCount <= 1 || isPerSlot(mount)),
      )
    : [];

export const formatStartFirstRisk = (mounts: readonly StorageMount[]): string =>
  `two tasks may write to the ${formatNames(mounts.map(formatMount), 3)} at once, which can corrupt a database`;

const countRisks = (spec: ServiceSpec | null | undefined): number =>
  spec ? listStartFirstPolicies(spec).length * listStartFirstMounts(toImpactService('', spec)).length : 0;

/**
 * It declares no `dataRisk`, so a program that sets the order is not refused. The update that would start two tasks is.
 * @param dataWarnings those about the same change.
 */
export const warnAboutStartFirst = (
  cluster: Cluster,
  { current, spec }: { current: { id: string; spec: ServiceSpec } | null; spec: ServiceSpec | null },
  dataWarnings: readonly Warning[],
): Warning[] => {
  if (!spec || listStartFirstPolicies(spec).length === 0 || !(protectsData(cluster) || hasPin(spec)))
    return [];
  const name = spec.Name ?? '';
  const serviceId = current?.id ?? name;
  const isWarned = dataWarnings.some(({ code, target }) => code === 'TWO_WRITERS' && target === serviceId);
  const getsPin = current !== null && hasPin(spec) && !hasPin(current.spec);
  if (isWarned || countRisks(spec) <= (getsPin ? 0 : countRisks(current?.spec))) return [];
  const risk = formatStartFirstRisk(listStartFirstMounts(toImpactService(serviceId, spec)));
  const subject = serviceSubject(
    { serviceId, name },
    `${getsPin ? 'has' : 'gets'} the order start-first, so at its next update or rollback, ${risk}`,
  );
  return [
    withMessage(
      {
        code: 'TWO_WRITERS',
        target: serviceId,
        title: `two tasks of ${name} may write to the same data`,
        subjects: [subject],
        nextSteps: [nextStep('Use the order stop-first'), suggestLabelInSpec(concurrentWritersLabel)],
      },
      formatSubject(subject),
    ),
  ];
};
