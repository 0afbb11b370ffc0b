// Lists the join tokens and unlock keys that a user or key has revealed, and that were not rotated since.
import { coversCluster, wholeCluster } from '../../../../shared/grants.ts';
import { includesPermission } from '../../../access/grants.ts';
import { nameCluster, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type SecretTimes, tokenRoles } from '../../../swarm/clusters/cluster.ts';
import type { Holder } from './holder.ts';
import type { AccessItem, AccessSearch, OffboardingDeps } from './item.ts';
import { readLastActions, readSealedUntil } from './recorded-actions.ts';

export const listSecrets = async (
  { db, clusters, principals, apiKeys, accounts }: OffboardingDeps,
  { caller, creators }: AccessSearch,
): Promise<AccessItem[]> => {
  const reveals = await readLastActions(db, ['revealJoinToken', 'revealUnlockKey'], creators);
  const sealedUntil = await readSealedUntil(db);

  const couldRevealBefore = ({ id, grants }: Holder, clusterId: string, time: Date): boolean =>
    ((apiKeys.find(id) ?? accounts.find(id))?.createdAt ?? 0) < time &&
    grants.some((grant) => includesPermission(grant, 'secret:reveal') && coversCluster(grant, clusterId));

  /** Returns null if none of the creators knows the current value. */
  const describeReveal = (clusterId: string, targetId: string, times: SecretTimes): string | null => {
    const changedAt = times.seenAt ?? times.rotatedAt ?? new Date(0);
    if (times.revealedAt === null || times.revealedAt < changedAt) return null;
    const reveal = reveals.get(targetId);
    if (reveal && reveal.at >= changedAt) return `was revealed to ${creators.get(reveal.actorId)?.name}`;
    if (sealedUntil === null || sealedUntil < changedAt) return null;
    const suspect = [...creators.values()].find((holder) =>
      couldRevealBefore(holder, clusterId, sealedUntil),
    );
    return suspect ? `may have been revealed to ${suspect.name} in the sealed part of the audit log` : null;
  };

  return clusters.list().flatMap(({ id: cluster, name, tokens, unlockKey, swarm, dissolvedAt }) => {
    if (dissolvedAt) return [];
    const place = wholeCluster(cluster);
    const common = { clusters: [cluster], isVisible: principals.authorize(caller, 'cluster:read', place) };
    const items = tokenRoles.flatMap((role): AccessItem | [] => {
      const id = `${cluster}:${role}`;
      const detail = describeReveal(cluster, id, tokens[role]);
      if (detail === null) return [];
      return {
        ...common,
        kind: 'JOIN_TOKEN',
        id,
        name: `${role.toLowerCase()} token of ${name}`,
        detail,
        nextStep: nextStep('Rotate it', nameCluster(skep.rotateJoinToken(role), name)),
        revocation: { mutation: 'rotateJoinToken', input: { cluster, role } },
        obstacle: principals.authorize(caller, 'secret:rotate', place)
          ? undefined
          : 'rotating it requires the permission secret:rotate',
      };
    });
    const detail = swarm?.unlockKeyDigest ? describeReveal(cluster, cluster, unlockKey) : null;
    // No one could unlock the managers after a rotation whose new key was not saved, so a person has to do it.
    if (detail !== null)
      items.push({
        ...common,
        kind: 'UNLOCK_KEY',
        id: cluster,
        name: `unlock key of ${name}`,
        detail,
        nextStep: nextStep('Rotate it, and save the new key', nameCluster(skep.rotateUnlockKey(), name)),
      });
    return items;
  });
};
