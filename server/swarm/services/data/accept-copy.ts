// Plans and validates the acceptance of a copy of a service's data that was made by hand.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { ValidationResult } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { withMessage } from '../../../platform/finding.ts';
import { formatNextStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { requireCluster } from '../../clusters/find.ts';
import { suggestKeepingWithData } from '../../nodes/impact/remedies.ts';
import { toNodeReference } from '../../nodes/node-reference.ts';
import { matchesAllConstraints } from '../../tasks/constraints.ts';
import { hasNotEnded } from '../../tasks/tasks.ts';
import type { ServicesDeps } from '../deps.ts';
import { checkCopy, type DataCopy } from './check-copy.ts';
import type { DataLocation } from './inventory/stale-copies.ts';
import type { DataTracker } from './inventory/tracker.ts';
import { toPinnableHosts } from './pins/offer.ts';

export type AcceptDeps = ServicesDeps & { dataTracker: DataTracker };

type Request = { clusterId: string; serviceId: string; name: string; to: DataLocation; from: string | null };

const refuse = (code: Failure['code'], title: string, step: NextStep): Failure =>
  new Failure(code, title, formatNextStep(step), { title, nextSteps: [step] });

/**
 * The copy also counts for the other services that use the same data.
 * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE
 */
export const planCopy = ({ clusters, dataTracker }: AcceptDeps, request: Request): DataCopy => {
  const { clusterId, serviceId, name, to, from } = request;
  const allHomes = dataTracker.listHomes(clusterId);
  const homes = (allHomes.get(serviceId) ?? []).filter(({ isShared, isExempt }) => !isShared && !isExempt);
  const candidates = homes
    .filter(({ nodeId }) => nodeId !== to.nodeId)
    .filter(
      ({ nodeId, hostname }) =>
        from === null || [nodeId, hostname.toLowerCase()].includes(from.toLowerCase()),
    );
  const [first] = candidates;
  const places = formatNames([...new Set(homes.map(({ hostname }) => hostname))].sort());
  if (!first)
    throw refuse(
      'NOT_FOUND',
      homes.length === 0
        ? `Skep knows no local data of ${name}`
        : `the data of ${name} is ${from === null ? 'already ' : ''}on ${places}`,
      nextStep('See where the volumes are', skep.listVolumes()),
    );
  if (candidates.some(({ nodeId }) => nodeId !== first.nodeId))
    throw refuse(
      'AMBIGUOUS_REFERENCE',
      `${name} has data on ${places}`,
      nextStep(
        'Name the node that you copied from',
        skep.acceptMove(name, {
          from: 'NODE',
          to: toNodeReference(
            { id: to.nodeId, hostname: to.hostname },
            clusters.find(clusterId)?.nodes ?? [],
          ),
        }),
      ),
    );
  const { nodeId, hostname, hostId } = first;
  const sources = new Set(candidates.map(({ source }) => source));
  const data = [...allHomes].flatMap(([id, records]) =>
    records
      .filter((record) => record.nodeId === nodeId && sources.has(record.source))
      .map(({ kind, source, serviceName }) => ({
        serviceId: id,
        serviceName: serviceName ?? id,
        kind,
        source,
      })),
  );
  return { from: { nodeId, hostname, hostId }, to, data };
};

/** Whether all data of the service is on this node, after a copy or a move. */
export const isCopyAccepted = (
  { dataTracker }: AcceptDeps,
  { clusterId, serviceId, to }: Request,
): boolean => {
  const records = dataTracker.listOfService(clusterId, serviceId);
  const homes = records.filter(({ role, isShared }) => role === 'HOME' && !isShared);
  return (
    homes.length > 0 &&
    homes.every(({ nodeId, move }) => nodeId === to.nodeId && move === null) &&
    records.some(({ role }) => role === 'STALE')
  );
};

/** The managers may not know of a container that still runs, or that belongs to no service. */
const assertNoContainerRuns = async (
  { hosts, commands }: AcceptDeps,
  { from, data }: DataCopy,
): Promise<void> => {
  const host = hosts.findByNode(from.nodeId);
  if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadVolumes')) return;
  const result = await commands.read(host.id, { kind: 'ReadVolumes' }).catch(ignoreFailure);
  const used = result?.volumes.find(
    ({ name, containers }) =>
      data.some(({ source }) => source === name) && containers.some(({ isRunning }) => isRunning),
  );
  if (used)
    throw refuse(
      'IN_USE',
      `a container still uses the volume ${used.name} on ${from.hostname}, so the copy is outdated`,
      nextStep(
        `Stop it, then copy the data again. To find it, run on ${from.hostname}`,
        sh`docker ps --filter ${`volume=${used.name}`}`,
      ),
    );
};

/** @throws Failure IN_USE if the source may still be written to, or NOT_FOUND if there is no copy. */
export const validateCopy = async (
  deps: AcceptDeps,
  clusterId: string,
  copy: DataCopy,
): Promise<ValidationResult> => {
  const { from, to, data } = copy;
  const cluster = requireCluster(deps.clusters, clusterId);
  const { nodes } = cluster;
  const serviceIds = [...new Set(data.map(({ serviceId }) => serviceId))];
  const reads = (await Promise.all(serviceIds.map((id) => deps.services.one(clusterId, id)))).filter(
    (read) => read !== null,
  );
  const isSourceUp = nodes.get(from.nodeId)?.status.state === 'READY';
  const writer = reads.find(({ tasks }) =>
    tasks.some((task) => task.nodeId === from.nodeId && hasNotEnded(task)),
  );
  if (writer && isSourceUp)
    throw refuse(
      'IN_USE',
      `${writer.service.name} still runs on ${from.hostname}, so the copy is outdated`,
      nextStep('Stop it, then copy the data again', skep.scaleService(writer.service.name, 0)),
    );
  await assertNoContainerRuns(deps, copy);
  await deps.dataTracker.refresh(clusterId, [nodes.get(to.nodeId) ?? []].flat(), () => false);
  const isInUse = reads.some(({ tasks }) =>
    tasks.some((task) => task.nodeId === to.nodeId && task.state === 'RUNNING'),
  );
  const { guards = [], warnings = [] } = await checkCopy(deps, copy, isInUse);
  const pinWarnings = reads.flatMap((read): Warning[] => {
    const { id, name, constraints } = read.service;
    const allowed = [...nodes.values()].filter((node) => matchesAllConstraints(constraints, node));
    if (allowed.length === 1 && allowed[0]?.id === to.nodeId) return [];
    return [
      withMessage({
        code: 'NOT_PINNED',
        target: id,
        title: followsPin(read.service)
          ? `${name} is still pinned to another node than ${to.hostname}`
          : `${name} is not pinned to ${to.hostname} yet`,
        nextSteps: [
          toPinnableHosts(cluster, read, [to.nodeId])
            ? suggestKeepingWithData(name)
            : nextStep(`Change the constraints of ${name} so that it runs on ${to.hostname}`),
        ],
      }),
    ];
  });
  return { guards, warnings: [...warnings, ...pinWarnings] };
};
