// Recognizes the errors of tasks that prove a fault of their node, whatever the service. All functions are pure.
import { sh } from '../../../shared/shell-quote.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';

export type NodeError = {
  /** No task at all starts on the node. */
  blocksAllTasks: boolean;
  explain(node: string): { summary: string; next: NextStep };
};

const leftoverVxlanPattern = /error creating vxlan interface: file exists(?:: unknown)?\.?$/i;
/** The engine names the folders of containers and layers after their ids, unlike any path that a service mounts. */
const readOnlyFolderPattern = /^(?:mkdir|open) (\/\S+?)\/[0-9a-f]{64}\S*: read-only file system$/;
/** Engine 20.10 says "volume path", and later ones say "volume root path" (moby volume/local, Create). */
const readOnlyVolumesPattern =
  /error while creating volume (?:root |data )?path '(\/[^']*\/volumes)\/[^']+': mkdir .+: read-only file system$/;

/**
 * The engine moves each interface that it uses into the namespace of its network, so one that the host lists is a
 * leftover. A restart removes only those in old namespaces (moby libnetwork/drivers/overlay, setupSubnetSandbox).
 */
const deleteLeftoversCommand =
  "ip -o link show | grep -Eo 'vx-[0-9a-f]{6}-[0-9a-z]+' | xargs -r -n 1 ip link delete";

export const findNodeError = (error: string): NodeError | null => {
  if (leftoverVxlanPattern.test(error))
    return {
      blocksAllTasks: false,
      explain: (node) => ({
        summary: `a leftover VXLAN interface on ${node} blocks an overlay network`,
        next: nextStep(`As root on ${node}, delete the leftover interfaces`, deleteLeftoversCommand),
      }),
    };
  const [, volumesFolder] = readOnlyVolumesPattern.exec(error) ?? [];
  const folder = volumesFolder ?? readOnlyFolderPattern.exec(error)?.[1];
  if (folder === undefined) return null;
  return {
    blocksAllTasks: volumesFolder === undefined,
    explain: (node) => ({
      summary: `Docker’s folder ${folder} on ${node} is read-only${volumesFolder ? ', so it cannot create volumes' : ''}`,
      next: nextStep(
        `If dmesg on ${node} shows disk errors, repair the file system first. As root there, make it writable`,
        sh`mount -o remount,rw "$(findmnt -fno TARGET -T ${folder})"`,
      ),
    }),
  };
};
