// Identifies the host that this server runs on, so that it is not drained by accident.
import { readFileSync } from 'node:fs';
import type { Hosts } from './registry.ts';

/** Whether the server runs on this host. */
export type IsOwnHost = (hostId: string) => boolean;

/** Returns an empty text on systems other than Linux. */
const readProcFile = (path: string): string => {
  try {
    return readFileSync(`/proc/${path}`, 'utf8').trim();
  } catch {
    return '';
  }
};

/** The id of the kernel's current boot. A container sees that of its machine. */
const readBootId = (): string | null => readProcFile('sys/kernel/random/boot_id') || null;

/** Docker mounts /etc/hostname from a folder that is named after the container. */
export const readOwnContainerId = (): string | null =>
  /\/([0-9a-f]{64})\/hostname \/etc\/hostname /.exec(readProcFile('self/mountinfo'))?.[1] ?? null;

/**
 * @param setting `auto` selects the only host whose agent reports this machine's boot id. If several do,
 * their engines share a kernel, as in system containers and in the lab, and no host is selected. `none`
 * selects no host. Any other value is the name or id of the host.
 */
export const createIsOwnHost = ({ hosts, setting }: { hosts: Hosts; setting: string }): IsOwnHost => {
  const bootId = readBootId();
  return (hostId) => {
    if (setting === 'none') return false;
    if (setting !== 'auto') {
      const host = hosts.find(hostId);
      return host !== null && (host.id === setting || host.name === setting);
    }
    if (bootId === null) return false;
    const matches = hosts
      .list()
      .filter(({ report, revokedAt }) => revokedAt === null && report?.bootId === bootId);
    return matches.length === 1 && matches[0]?.id === hostId;
  };
};
