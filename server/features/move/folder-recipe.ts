// The steps that move a service with a host folder by hand. The engine can neither measure nor delete a folder.
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import type { LocalData } from '../../operations/service-impact.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import { formatMount } from '../../swarm/nodes/impact/local-data.ts';
import type { Member } from './find-group.ts';

type Data = Pick<LocalData, 'kind' | 'source'>;

const tar = "tar --numeric-owner --acls --xattrs --xattrs-include='*' --sparse";

/** The second tar compares the copy with its source, so a full disk or a broken connection cannot pass. */
const formatCopyCommand = ({ kind, source }: Data, address: string): string => {
  const path =
    kind === 'BIND'
      ? quoteForShell(source)
      : `"$(docker volume inspect -f '{{.Mountpoint}}' ${quoteForShell(source)})"`;
  const create = kind === 'BIND' ? `mkdir -p ${path}` : sh`docker volume create ${source}`;
  const sendTo = (remote: string): string =>
    `${tar} -C ${path} -cf - . | ssh root@${address} ${quoteForShell(remote)}`;
  return [
    sendTo(`${create} && ${tar} -C ${path} -xpf - && sync`),
    sendTo(`tar --numeric-owner -C ${path} -df -`),
    'echo Copied',
  ].join(' && ');
};

/** @param target is null if the request names none. */
export const listFolderSteps = (
  members: readonly Member[],
  data: readonly Data[],
  source: NodeObservation,
  target: NodeObservation | null,
): NextStep[] => {
  const targetName = target?.hostname ?? 'NODE';
  const running = members.filter(({ replicas }) => replicas > 0);
  const scale = (getCount: (member: Member) => number): string =>
    `skep service scale ${running.map((member) => quoteForShell(`${member.name}=${getCount(member)}`)).join(' ')}`;
  const accepts = members.flatMap(({ name }) => [
    sh`skep service accept-move ${name} --to ${targetName}`,
    sh`skep service pin ${name} --host ${targetName}`,
  ]);
  return [
    ...(running.length > 0
      ? [
          nextStep(
            'To move it by hand, stop it',
            scale(() => 0),
          ),
        ]
      : []),
    ...data.map((item) =>
      nextStep(
        `Copy the ${formatMount(item)}, which must be empty or absent on ${targetName}. Run as root on ${source.hostname}`,
        formatCopyCommand(item, target?.status.address ?? 'ADDRESS'),
      ),
    ),
    nextStep(
      'If that printed "Copied", accept the copy and start there',
      [...accepts, ...(running.length > 0 ? [scale(({ replicas }) => replicas)] : [])].join(' && '),
    ),
  ];
};
