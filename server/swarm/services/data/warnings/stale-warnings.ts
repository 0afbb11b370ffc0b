// Warns before a change that could start a task on the stale copy that a move left behind.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { mutationStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { createEligibilityTest, isSchedulable } from '../../../nodes/impact/cluster-model.ts';
import { formatLocalData } from '../../../nodes/impact/local-data.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import { hasNotEnded } from '../../../tasks/tasks.ts';
import { isOfMount } from '../inventory/record.ts';
import { findCurrentCopy, isFromLaterMove, isStaleCopy, type StaleCopy } from '../inventory/stale-copies.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { toPinnableHosts } from '../pins/offer.ts';
import { getReplicas, type ServiceChange } from './start-warnings.ts';

const warnAboutLaterMove = (serviceId: string, name: string, copy: StaleCopy): Warning =>
  withMessage({
    code: 'LOCAL_DATA',
    target: serviceId,
    title: `Skep cannot tell whether the ${formatLocalData(copy)} is the current data of ${name}`,
    subjects: [
      serviceSubject(
        { serviceId, name },
        `was copied to ${copy.hostname} by a move that Skep has no record of`,
      ),
    ],
    nextSteps: [nextStep('Keep both copies until you have compared them', skep.listVolumes(copy.source))],
  });

export const warnAboutStaleCopies = (
  dataTracker: DataTracker,
  cluster: Cluster,
  changes: readonly ServiceChange[],
): Warning[] => {
  const records = dataTracker.listInCluster(cluster.id);
  const staleCopies = records.filter(isStaleCopy);
  if (staleCopies.length === 0) return [];
  return changes.flatMap(({ read, spec, replacesAll }): Warning[] => {
    if (spec === null || getReplicas(spec) === 0) return [];
    const service = toImpactService(read?.service.id ?? '', spec);
    const isEligible = createEligibilityTest(service);
    const wasEligible = read && createEligibilityTest(toImpactService(service.id, read.stored.spec));
    const startsTasks = replacesAll || getReplicas(spec) > getReplicas(read?.stored.spec ?? null);
    const copies = staleCopies.filter((copy) => {
      const node = cluster.nodes.get(copy.nodeId);
      const isMounted = service.mounts.some((mount) => mount.holdsData && isOfMount(copy, mount));
      return (
        isMounted && node && isSchedulable(node) && isEligible(node) && (startsTasks || !wasEligible?.(node))
      );
    });
    const [first] = copies;
    if (!first) return [];
    const { name } = service;
    const current = findCurrentCopy(records, first);
    const keptNodes = (read?.tasks ?? [])
      .filter(hasNotEnded)
      .flatMap(({ nodeId }) => cluster.nodes.get(nodeId ?? '') ?? [])
      .filter(isEligible);
    // The change adds no risk if it starts no task, or if the service runs on these copies already.
    const addsRisk =
      (startsTasks || keptNodes.length < getReplicas(spec)) &&
      copies.some(({ nodeId }) => !keptNodes.some(({ id }) => id === nodeId));
    const dataRisk = addsRisk ? 'STARTS_WITHOUT_DATA' : undefined;
    if (isFromLaterMove(first)) return [{ ...warnAboutLaterMove(service.id || name, name, first), dataRisk }];
    const canPin =
      read !== null &&
      current?.serviceId === service.id &&
      getReplicas(spec) === 1 &&
      toPinnableHosts(cluster, read, [current.nodeId]) !== null;
    const keep = canPin
      ? mutationStep(`Keep ${name} with its current data`, skep.pinService(name))
      : nextStep(`Add the constraint node.hostname!=${first.hostname}`);
    const remove = nextStep(
      'If you no longer need the stale copy, remove it',
      skep.removeVolume(
        first.source,
        toNodeReference({ id: first.nodeId, hostname: first.hostname }, cluster.nodes),
      ),
    );
    const places = formatNames([...new Set(copies.map(formatLocalData))], 3);
    const serviceId = service.id || name;
    const isCertain = [...cluster.nodes.values()].every(
      (node) => !isEligible(node) || copies.some(({ nodeId }) => nodeId === node.id),
    );
    const verb = isCertain ? 'would' : 'may';
    const subject = serviceSubject(
      { serviceId, name },
      `${verb} start on the outdated ${places}${current ? `; its data has moved to ${current.hostname}` : ''}`,
      keep,
    );
    return [
      withMessage(
        {
          code: 'LOCAL_DATA',
          dataRisk,
          target: serviceId,
          title: `${name} ${verb} start on a stale copy of its data`,
          subjects: [subject],
          nextSteps: [keep, ...(first.kind === 'VOLUME' ? [remove] : [])],
        },
        formatSubject(subject),
      ),
    ];
  });
};
