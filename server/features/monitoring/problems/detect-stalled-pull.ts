// Reports a node whose download of an image has stalled.
import { sh } from '../../../../shared/shell-quote.ts';
import { getImageRegistry } from '../../../../stack-file/registry.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { DetectedProblem } from './problem.ts';

const getRegistryHost = (registry: string): string =>
  registry === 'docker.io' ? 'registry-1.docker.io' : registry.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');

export const detectStalledPull = (
  hosts: Pick<Hosts, 'findByMember'>,
  cluster: Cluster,
  { id, hostname, availability, faults }: ObservedNode,
): DetectedProblem[] => {
  if (!faults?.pull) return [];
  const { image, witness, since } = faults.pull;
  const name = hosts.findByMember(id)?.name ?? hostname;
  const registry = getImageRegistry(image);
  const registryHost = getRegistryHost(registry);
  const isActive = availability === 'ACTIVE';
  const pause = skep.setAvailability('PAUSE', [id]);
  return [
    {
      kind: 'PULL_STALLED',
      severity: isActive ? 'ERROR' : 'WARNING',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id, name: hostname },
      what: `${hostname} cannot pull ${image.split('@')[0]}`,
      since: new Date(since),
      cause: `its download from the registry ${registry} has stalled, although ${witness} pulled the image at once`,
      // A second pull would only join the stalled one, and a restart of Docker would stop the node's tasks.
      next: nextStep(
        `Check the MTU, firewall and proxy on the path from ${registry} to ${name}. The pull continues by itself, up to two minutes after the repair. If only the first of these pings gets replies on ${name}, the path drops large packets`,
        sh`ping -c 2 -W 2 ${registryHost}; ping -c 2 -W 2 -s 1472 ${registryHost}`,
      ),
      ...(isActive && {
        alternative: mutationStep(`Until it is repaired, keep new tasks off ${hostname}`, pause, cluster.id),
      }),
      graceMs: 0,
    },
  ];
};
