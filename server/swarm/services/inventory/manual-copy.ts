// The steps for copying a service's data to another node by hand, which is the only way for a host folder.

import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import type { LocalData } from '../../../operations/service-impact.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { formatMount } from '../../nodes/impact/local-data.ts';
import type { DataRecord } from './record.ts';

type Mount = Pick<LocalData, 'kind' | 'source'>;

export type ManualCopy = {
  service: { name: string; replicas: number };
  /** All volumes and folders of the service on the source, because the copy is accepted as a whole. */
  data: readonly Mount[];
  /** The hostnames. Without a target, the commands have the placeholder NODE. */
  from: string;
  to: string | null;
};

const formatEnter = ({ kind, source }: Mount): string =>
  kind === 'BIND'
    ? sh`cd ${source}`
    : sh`cd "$(docker volume inspect -f {{.Mountpoint}} ${source} || echo none)"`;

const formatCreate = ({ kind, source }: Mount): string =>
  kind === 'BIND' ? sh`mkdir -p ${source}` : sh`docker volume create ${source}`;

/** The second pass compares the copy with its source. Both need GNU tar. */
const formatCopy = (mount: Mount, from: string, to: string): string => {
  const formatSsh = (hostname: string, ...commands: string[]): string =>
    `${sh`ssh ${`root@${hostname}`}`} ${quoteForShell(commands.join(' && '))}`;
  const enter = formatEnter(mount);
  const read = formatSsh(from, enter, 'tar --numeric-owner -cf - .');
  const write = formatSsh(
    to,
    formatCreate(mount),
    enter,
    '! ls -A | grep .',
    'tar --numeric-owner -xpf -',
    'sync',
  );
  return `${read} | ${write} && ${read} | ${formatSsh(to, enter, 'tar --numeric-owner -df -')}`;
};

/** Returns steps that are all needed, in this order. */
export const listManualCopySteps = ({ service, data, from, to }: ManualCopy): NextStep[] => {
  const { name, replicas } = service;
  const target = to ?? 'NODE';
  const commands = [
    sh`skep service accept-move ${name} --from ${from} --to ${target}`,
    sh`skep service pin ${name}`,
    ...(replicas > 0 ? [sh`skep service scale ${`${name}=${replicas}`}`] : []),
  ];
  return [
    ...(replicas > 0
      ? [nextStep(`To copy the data by hand, first stop ${name}`, sh`skep service scale ${`${name}=0`}`)]
      : []),
    ...data.map((mount) =>
      nextStep(
        `Copy the ${formatMount(mount)} and compare the copy; this fails if the one on ${target} is not empty`,
        formatCopy(mount, from, target),
      ),
    ),
    nextStep(
      `If that succeeded, accept the copy${replicas > 0 ? `, and start ${name} on it` : ` and pin ${name} to it`}`,
      commands.join(' && '),
    ),
  ];
};

/** Returns the volumes on the node that may be copies of this data. It is empty unless each item has one. */
export const findFilledVolumes = (
  records: readonly DataRecord[],
  data: readonly LocalData[],
  nodeId: string,
): DataRecord[] => {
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
  { nodeId, hostname }: LocalData,
  cluster: string | null = null,
): NextStep =>
  nextStep(
    `If you copied the data to ${hostname}, accept that copy`,
    sh`skep service accept-move ${name} --from ${source?.hostname ?? 'NODE'} --to ${hostname}`,
    { name: 'acceptDataMove', input: { cluster, service: name, from: source?.nodeId ?? null, to: nodeId } },
  );
