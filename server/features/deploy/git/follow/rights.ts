// The rights of a source. Whoever decides what it deploys gains them, and so must have them already.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Permission } from '../../../../../shared/permissions.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import {
  gitSourceIdPrefix,
  type Principal,
  type Principals,
  toActor,
} from '../../../../access/principals.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { Failure } from '../../../../platform/failure.ts';
import { uuidv7 } from '../../../../platform/ids.ts';
import { type Approval, describeResource, mayUseApproval } from '../../../../swarm/approvals/approval.ts';
import type { ApprovalStore } from '../../../../swarm/approvals/store.ts';
import { writePermissions } from '../../stacks/plan/checks.ts';
import type { Repositories, RepositoryChange } from '../repository/repository.ts';
import type { GitSource } from './source.ts';
import type { GitSources } from './store.ts';

export type RightsDeps = {
  principals: Principals;
  approvals: ApprovalStore;
  repositories: Pick<Repositories, 'get'>;
};

type SourceIdentity = Pick<GitSource, 'id' | 'clusterId' | 'stack' | 'repositoryId' | 'permissions'>;

/** An id is never used again, so a later source of the same stack gains no approval that names this one. */
export const createSourceId = (): string => `${gitSourceIdPrefix}${uuidv7()}`;

/** A source never gets a permission for host access. It has only the approvals of its stack. */
export const listSourcePermissions = (
  { principals }: Pick<RightsDeps, 'principals'>,
  creator: Actor,
  place: { cluster: string; stack: string },
): Permission[] =>
  Object.values(writePermissions).filter((permission) => principals.authorize(creator, permission, place));

export const toSourcePrincipal = (
  { repositories }: Pick<RightsDeps, 'repositories'>,
  { id, clusterId, stack, repositoryId, permissions }: SourceIdentity,
): Principal => ({
  kind: 'GIT_SOURCE',
  id,
  name: `git:${repositories.get(repositoryId)?.name ?? stack}`,
  grants: [{ role: 'viewer', permissions, clusters: [clusterId], stacks: [stack] }],
  expiresAt: null,
});

export const toSourceActor = (deps: Pick<RightsDeps, 'repositories'>, source: SourceIdentity): Actor =>
  toActor(toSourcePrincipal(deps, source));

/** Returns what the source can do and the actor cannot. `root` is the approval for which it needs service:engine. */
export const findMissingSourceRights = (
  deps: RightsDeps,
  actor: Actor,
  source: GitSource,
): { permissions: Permission[]; root: Approval | undefined } => {
  const { clusterId, stack } = source;
  const lacks = (name: Permission): boolean =>
    !deps.principals.authorize(actor, name, { cluster: clusterId, stack });
  const root = lacks('service:engine')
    ? deps.approvals
        .listUsable(toSourceActor(deps, source), clusterId, stack)
        .find((approval) => !mayUseApproval(actor, approval))
    : undefined;
  return {
    permissions: [...source.permissions.filter(lacks), ...(root ? (['service:engine'] as const) : [])],
    root,
  };
};

/**
 * @param activity starts the message.
 * @throws Failure FORBIDDEN if the source can deploy anything that the actor cannot.
 */
export const assertHasSourceRights = (
  deps: RightsDeps,
  actor: Actor,
  source: GitSource,
  activity: string,
): void => {
  const { clusterId, stack } = source;
  const { permissions, root } = findMissingSourceRights(deps, actor, source);
  if (permissions.length === 0) return;
  const reason = root
    ? `whose ${describeResource(root)} amounts to root`
    : 'whose syncs may do more than you';
  const subject = `${activity} affects the stack ${stack}, ${reason}, and so`;
  throw needsPermission(deps, actor, { cluster: clusterId, stack }, subject, ...permissions);
};

/** @throws Failure IN_USE or FORBIDDEN */
export const checkRepositoryChange = (
  deps: RightsDeps & { gitSources: GitSources },
  change: RepositoryChange,
): void => {
  const { repository, requester } = change;
  const followers = deps.gitSources
    .list(repository.clusterId)
    .filter(({ repositoryId }) => repositoryId === repository.id);
  if (change.kind === 'remove') {
    const stacks = followers.map(({ stack }) => stack);
    if (stacks.length === 0) return;
    throw new Failure(
      'IN_USE',
      `${formatNames(stacks, 5)} still ${stacks.length === 1 ? 'follows' : 'follow'} ${repository.name}`,
      sh`unfollow each first, which leaves it running: skep stack unfollow ${stacks[0] ?? 'STACK'}`,
    );
  }
  const isOnlyVariables = change.fields.every((field) => field === 'variables');
  for (const source of change.fields.length === 0 ? [] : followers)
    if (!isOnlyVariables || source.options?.confirmedVariables.length !== 0)
      assertHasSourceRights(deps, requester.actor, source, `this change of ${repository.name}`);
};
