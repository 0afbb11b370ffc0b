// Creates the model of a host that enrols or returns.
import type { Host } from './host.ts';
import type { Hosts } from './registry.ts';

/** Returns the preferred name, with a numeric suffix if it is taken. Two hosts can have the same hostname. */
export const findFreeName = (hosts: Pick<Hosts, 'findByName'>, preferred: string): string => {
  for (let n = 1; ; n += 1) {
    const name = n === 1 ? preferred : `${preferred}-${n}`;
    if (!hosts.findByName(name)) return name;
  }
};

export const createHost = (
  identity: Pick<Host, 'id' | 'name' | 'publicKey' | 'engineId' | 'enrolmentId' | 'enrolledAt'>,
): Host => ({
  ...identity,
  status: 'ENROLLED',
  report: null,
  lastSeenAt: null,
  revokedAt: null,
  quarantine: null,
  membership: null,
  memberships: [],
  replaces: [],
  retiredAt: null,
  isEphemeral: false,
  volumesReadAt: null,
  renames: [],
});
