// Lists the hosts that were added with the install commands of a user or key, who may still control those machines.
import { wholeCluster } from '../../../../shared/grants.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { AccessItem, AccessSearch, OffboardingDeps } from './item.ts';

export const listHosts = async (
  { enrolments, principals }: OffboardingDeps,
  { caller, creators }: AccessSearch,
): Promise<AccessItem[]> => {
  const items: AccessItem[] = [];
  for (const { id: createdById, name: creatorName } of creators.values()) {
    const hosts = (await enrolments.list({ onlyOpen: false, createdById })).flatMap(enrolments.listHosts);
    for (const { id, name, membership } of hosts.filter(({ status }) => status !== 'REVOKED'))
      items.push({
        kind: 'HOST',
        id,
        name,
        detail: `is a host that ${creatorName} added`,
        clusters: membership && [membership.clusterId],
        isVisible: principals.authorize(caller, 'host:read', wholeCluster(membership?.clusterId ?? null)),
        nextStep: nextStep('If they still control the machine, revoke it', skep.revokeHost(name)),
      });
  }
  return items;
};
