// Compares the size of the packets that overlay networks send between hosts with the MTUs of the hosts.

import { formatSortedNames } from '../../../shared/format-names.ts';
import { isObject } from '../../../shared/json.ts';
import type { Host } from '../../hosts/host.ts';
import { defaultOverlayMtu, mtuOption } from '../../hosts/preflight/overlay-mtu.ts';
import type { Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

const getMtu = (options: unknown): number =>
  (isObject(options) && Math.max(0, Math.trunc(Number(options[mtuOption])))) || defaultOverlayMtu;

/**
 * Returns the size of the largest packets of the networks that are in use, or of all if none is. Returns null
 * if they cannot be read.
 */
export const readOverlayMtu = async (deps: ManagerDeps, clusterId: string): Promise<number | null> => {
  try {
    const body = { kind: 'ReadNetworks', withOptions: true } as const;
    const { networks, services } = await queryManager(deps, clusterId, body);
    const attached = new Set(services.flatMap((service) => service.networks.map(({ id }) => id)));
    const overlays = networks.filter(({ driver }) => driver === 'overlay');
    const inUse = overlays.filter(
      ({ id, name, attachable }) => attachable || attached.has(id) || attached.has(name),
    );
    const relevant = inUse.length > 0 ? inUse : overlays;
    // Older agents do not report options.
    if (relevant.length === 0 || relevant.some(({ driverOptions }) => !driverOptions)) return null;
    return Math.max(...relevant.map(({ driverOptions }) => getMtu(driverOptions)));
  } catch (error) {
    if (error instanceof Failure) return null;
    throw error;
  }
};

/**
 * Docker does not derive a network's MTU from the hosts. A kernel adapts to its own interface, so a low MTU alone
 * does not prove that packets are lost.
 */
export const getLowMtuWarnings = (
  members: readonly Host[],
  driverOptions: unknown,
  formatRemedy: (mtu: number) => string,
): Warning[] => {
  const required = getMtu(driverOptions);
  const narrow = members.flatMap(({ name, report }) => {
    const mtu = report?.overlay?.mtu;
    return mtu !== undefined && mtu < required ? [{ name, mtu }] : [];
  });
  if (narrow.length === 0) return [];
  const names = formatSortedNames(narrow.map(({ name, mtu }) => `${name} (${mtu})`));
  const lowest = Math.min(...narrow.map(({ mtu }) => mtu));
  const message = `this network sends packets of ${required} bytes, more than the MTU of ${names}. Linux usually adapts to that, but large requests hang if a link between the hosts drops such packets. ${formatRemedy(lowest)}`;
  return [{ code: 'MTU_LOW', message, target: null }];
};
