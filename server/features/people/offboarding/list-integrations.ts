// Lists what a user or key has set up, and what keeps acting without them: receivers, git, approvals and silences.
import { wholeCluster } from '../../../../shared/grants.ts';
import { isWithinScope } from '../../../access/grants.ts';
import { qualifyKeyName } from '../../../access/key-names.ts';
import { nameCluster, nextStep, type SkepCommand } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { AccessItem, AccessSearch, OffboardingDeps } from './item.ts';
import { readLastActions } from './recorded-actions.ts';

/** Returns a clause such as `alice created` if one of the creators has created or changed the object, or null. */
export type DescribeAuthor = (
  object: { id: string; createdById: string | null },
  verb: string,
) => string | null;

/** Whoever changes a receiver or a repository can point it at a server of their own. */
export const readAuthors = async (
  { db }: OffboardingDeps,
  { creators }: AccessSearch,
): Promise<DescribeAuthor> => {
  const changes = await readLastActions(
    db,
    ['updateWebhook', 'updateNotificationChannel', 'updateRepository'],
    creators,
  );
  return ({ id, createdById }, verb) => {
    const creator = creators.get(createdById ?? '');
    if (creator) return `${creator.name} ${verb}`;
    const editor = creators.get(changes.get(id)?.actorId ?? '');
    return editor ? `${editor.name} changed` : null;
  };
};

export const listReceivers = (
  { webhooks, principals }: OffboardingDeps,
  { caller }: AccessSearch,
  describeAuthor: DescribeAuthor,
): AccessItem[] =>
  webhooks.list().flatMap((webhook) => {
    const { id, name, clusters, channel } = webhook;
    const author = describeAuthor(webhook, 'created');
    if (!author || webhook.disabled) return [];
    return {
      kind: channel ? 'NOTIFICATION_CHANNEL' : 'WEBHOOK',
      id,
      name,
      detail: `is a ${channel ? 'notification channel' : 'webhook'} that ${author}`,
      clusters,
      isVisible: isWithinScope(clusters, principals.getClusterScope(caller, 'webhook:read')),
      nextStep: nextStep(
        'If they receive its messages, disable it',
        skep.updateReceiver(webhook, { disable: true }),
      ),
    };
  });

/** Git sources, approvals and silences store only the name of their creator, so those of a namesake match too. */
export const listClusterSettings = (
  deps: OffboardingDeps,
  { caller, creators }: AccessSearch,
  describeAuthor: DescribeAuthor,
): AccessItem[] => {
  const names = new Set([...creators.values()].flatMap((creator) => [creator.name, qualifyKeyName(creator)]));
  const inCluster = (clusterId: string | null, text: string, command: SkepCommand) => ({
    clusters: clusterId === null ? null : [clusterId],
    isVisible: deps.principals.authorize(caller, 'cluster:read', wholeCluster(clusterId)),
    nextStep: nextStep(text, nameCluster(command, deps.clusters.find(clusterId ?? '')?.name ?? null)),
  });
  return [
    ...deps.repositories.listStored().flatMap(({ id, name, clusterId, createdById }): AccessItem | [] => {
      const author = describeAuthor({ id, createdById }, 'added');
      if (!author) return [];
      return {
        kind: 'REPOSITORY',
        id,
        name,
        detail: `is a repository that ${author}`,
        ...inCluster(clusterId, 'End their right to push to it, or remove it', skep.removeRepository(name)),
      };
    }),
    ...deps.gitSources
      .list()
      .filter(({ followedBy }) => names.has(followedBy))
      .map(
        ({ id, stack, clusterId, followedBy }): AccessItem => ({
          kind: 'GIT_SOURCE',
          id,
          name: stack,
          detail: `is a stack that ${followedBy} made follow git`,
          ...inCluster(clusterId, 'End their right to push, or unfollow it', skep.unfollowStack(stack)),
        }),
      ),
    ...deps.clusters
      .list()
      .flatMap(({ id }) => deps.approvals.list(id))
      .filter(({ approvedBy }) => names.has(approvedBy))
      .map(
        ({ id, name, stack, clusterId, approvedBy }): AccessItem => ({
          kind: 'APPROVAL',
          id,
          name: name || stack,
          detail: `has an approval from ${approvedBy} for the stack ${stack}`,
          ...inCluster(clusterId, 'If the stack does not need it, revoke it', skep.revokeApproval(stack, id)),
        }),
      ),
    ...deps.silences
      .list()
      .filter(({ createdBy }) => names.has(createdBy))
      .map(
        ({ id, subjectName, clusterId, createdBy }): AccessItem => ({
          kind: 'SILENCE',
          id,
          name: subjectName,
          detail: `was silenced by ${createdBy}`,
          ...inCluster(clusterId, 'End the silence', skep.deleteSilence(id)),
        }),
      ),
  ];
};
