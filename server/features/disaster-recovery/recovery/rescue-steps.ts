// Lists the steps that save what only the running tasks still have: secrets, configs and anonymous volumes.

import { posix } from 'node:path';
import { sh } from '../../../../shared/shell-quote.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { type DataRecord, formatRecord } from '../../../swarm/services/data/inventory/record.ts';
import { isRunning } from '../../../swarm/tasks/tasks.ts';
import { getReferencedIds } from '../../deploy/stacks/references.ts';
import type { LostFile, LostState } from './lost-state.ts';

/** Docker resolves a relative target against `folder`. */
const referenceFields = {
  SECRET: { list: 'Secrets', id: 'SecretID', folder: '/run/secrets' },
  CONFIG: { list: 'Configs', id: 'ConfigID', folder: '/' },
} as const;

/** Returns the secrets and configs without which a rebuild is refused, or leaves out a scheduled service. */
export const listNeededFiles = ({ files, services }: LostState): LostFile[] => {
  const usedIds = new Set(
    services.flatMap(({ spec, obstacle }) => (obstacle === null ? getReferencedIds(spec) : [])),
  );
  return files.filter(({ id, data }) => data === null && usedIds.has(id));
};

export const toRescuePath = ({ kind, name }: LostFile): string => `${name}.${kind.toLowerCase()}`;

const toFileStep = (
  { services, nodes }: LostState,
  file: LostFile,
  lostNodeIds: readonly string[],
): NextStep => {
  const { list, id, folder } = referenceFields[file.kind];
  const [source] = services.flatMap(({ name, spec, tasks }) => {
    const target = spec.TaskTemplate?.ContainerSpec?.[list]?.find((reference) => reference[id] === file.id)
      ?.File?.Name;
    const task = tasks.find((item) => isRunning(item) && !lostNodeIds.includes(item.nodeId ?? ''));
    const hostname = nodes.find((node) => node.id === task?.nodeId)?.hostname;
    return typeof target === 'string' && task?.containerId && hostname
      ? [{ name, hostname, container: task.containerId.slice(0, 12), path: posix.resolve(folder, target) }]
      : [];
  });
  const text = `Put the ${file.kind.toLowerCase()} ${file.name} into the file ${toRescuePath(file)}`;
  if (!source) return nextStep(`${text}. No remaining task has it`);
  const read = sh`docker exec ${source.container} cat ${source.path}`;
  return nextStep(
    `${text}. If you have no copy, read it from ${source.name} on ${source.hostname}`,
    sh`(umask 077 && ssh -- ${source.hostname} ${read} > ${toRescuePath(file)})`,
  );
};

export const listRescueSteps = (
  lost: LostState,
  anonymous: readonly DataRecord[],
  lostNodeIds: readonly string[],
): NextStep[] => [
  ...listNeededFiles(lost).map((file) => toFileStep(lost, file, lostNodeIds)),
  ...anonymous
    .filter(({ nodeId }) => !lostNodeIds.includes(nodeId))
    .map((record) => {
      const { hostname, source } = record;
      const pack = sh`tar -C /var/lib/docker/volumes/${source}/_data -cz .`;
      return nextStep(
        `Copy the ${formatRecord(record)}, if you need it. Stop whatever writes to it first`,
        sh`(umask 077 && ssh -- ${hostname} ${pack} > ${`${source.slice(0, 12)}.tar.gz`})`,
      );
    }),
];
