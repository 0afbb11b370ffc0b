// The steps for copying a service's data to another node by hand, which is the only way for a host folder.

import { sh } from '../../../../shared/shell-quote.ts';
import type { LocalData } from '../../../operations/service-impact.ts';
import { mutationStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { chain, withFlags } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { formatMount } from '../../nodes/impact/local-data.ts';
import { toNodeReference } from '../../nodes/node-reference.ts';
import type { DataRecord } from './inventory/record.ts';

type Mount = Pick<LocalData, 'kind' | 'source'>;

type ManualCopy = {
  /** The services that use the data. Accepting the copy for the first also counts for the others. */
  services: readonly { name: string; replicas: number; hostConstraints?: readonly string[] }[];
  /** All their volumes and folders on the source, because the copy is accepted as a whole. */
  data: readonly Mount[];
  sourceHostname: string;
  /** Without a target, the commands have placeholders. `reference` names it in commands. */
  target: { hostname: string; reference: string; address: string | null } | null;
  /** Whether the target's agent cannot see a folder, so that only the comparison by tar confirms the copy. */
  needsOverride?: boolean;
};

const tar = 'tar --numeric-owner --acls --xattrs --xattrs-include="*" --sparse';

/** The second tar compares the copy with its source, so a full disk or a broken connection cannot pass. */
const formatCopyCommand = ({ kind, source }: Mount, address: string): string => {
  const path = kind === 'BIND' ? sh`${source}` : sh`"$(docker volume inspect -f {{.Mountpoint}} ${source})"`;
  const create = kind === 'BIND' ? `mkdir -p ${path}` : sh`docker volume create ${source}`;
  const sendTo = (remote: string): string =>
    `${tar} -C ${path} -cf - . | ${sh`ssh ${`root@${address}`} ${remote}`}`;
  return [
    // A copy of files that a container still writes to can be inconsistent.
    sh`! docker ps --filter ${`volume=${source}`} --format ${'{{.Names}} still uses it'} | grep .`,
    sendTo(`${create} && ! ls -A ${path} | grep . && ${tar} -C ${path} -xpf - && sync`),
    sendTo(`tar --numeric-owner -C ${path} -df -`),
    'echo Copied',
  ].join(' && ');
};

/** Returns steps that are all needed, in this order. They need GNU tar on both machines. */
export const listManualCopySteps = ({
  services,
  data,
  sourceHostname,
  target,
  needsOverride,
}: ManualCopy): NextStep[] => {
  const targetName = target?.hostname ?? 'NODE';
  const reference = target?.reference ?? 'NODE';
  const running = services.filter(({ replicas }) => replicas > 0);
  const accept = skep.acceptMove(services[0]?.name ?? 'SERVICE', { to: reference });
  const tied = services.filter(({ hostConstraints = [] }) => hostConstraints.length > 0);
  const commands = [
    needsOverride ? withFlags(accept, "--override local-data --reason 'compared with tar'") : accept,
    ...tied.map(({ name, hostConstraints }) =>
      skep.updateService(name, { 'constraint-rm': hostConstraints }),
    ),
    ...services.map(({ name }) => skep.pinService(name, [reference])),
    ...(running.length > 0 ? [skep.scaleServices(running)] : []),
  ];
  const stop = skep.scaleServices(running.map(({ name }) => ({ name, replicas: 0 })));
  return [
    ...(running.length > 0 ? [nextStep('To move it by hand, stop it', stop)] : []),
    ...data.map((item) =>
      nextStep(
        `Copy the ${formatMount(item)}, which must be empty or absent on ${targetName}. Run as root on ${sourceHostname}`,
        formatCopyCommand(item, target?.address ?? target?.hostname ?? 'ADDRESS'),
      ),
    ),
    nextStep('If that printed "Copied", accept the copy and start there', chain(...commands)),
    ...(tied.length > 0 ? [nextStep('Remove the same constraints from the stack file')] : []),
  ];
};

/** Returns the volumes on the node that may be copies of this data. It is empty unless each item has one. */
export const findFilledVolumes = (
  records: readonly DataRecord[],
  data: readonly LocalData[],
  nodeId: string,
): DataRecord[] => {
  // A volume is no copy of itself.
  if (data.some((item) => item.nodeId === nodeId)) return [];
  const filled = data.flatMap(
    ({ source }) =>
      records.find((record) => record.wasFilled && record.nodeId === nodeId && record.source === source) ??
      [],
  );
  return filled.length === data.length && new Set(data.map((item) => item.nodeId)).size === 1 ? filled : [];
};

/** @param cluster null in a warning, where it is filled in later. */
export const suggestAcceptingCopy = (
  name: string,
  [source]: readonly LocalData[],
  target: LocalData,
  nodes: Cluster['nodes'],
  cluster: string | null = null,
): NextStep => {
  const toReference = ({ nodeId: id, hostname }: LocalData): string =>
    toNodeReference({ id, hostname }, nodes);
  return mutationStep(
    `If you copied the data to ${target.hostname}, accept that copy`,
    skep.acceptMove(
      name,
      { from: source ? toReference(source) : 'NODE', to: toReference(target) },
      { from: source?.nodeId ?? null, to: target.nodeId },
    ),
    cluster,
  );
};
