// The GraphQL type of a git source, its query and its subscription.
import { isInStackScope, wholeCluster } from '../../../../../shared/grants.ts';
import { ActorRef, FailureRef } from '../../../../audit/schema/record.ts';
import { builder, toEnumValues, withPermission } from '../../../../graphql/builder.ts';
import { withPlace } from '../../../../graphql/next-step.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../../operations/schema/events.ts';
import { WarningRef } from '../../../../operations/schema/operation.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { ResolveImageEnum } from '../../stacks/schema/inputs.ts';
import { StackRef } from '../../stacks/schema/stack.ts';
import { findRunningCommit, readDrift, type ServiceDrift } from '../follow/drift.ts';
import { toSourceActor } from '../follow/rights.ts';
import {
  fromDeployedCommit,
  type GitSource,
  type SourcePause,
  type SyncIssue,
  type SyncIssueKind,
} from '../follow/source.ts';
import { listDifferenceWarnings, listReadWarnings } from '../follow/state-warnings.ts';
import type { SourceEventPayload } from '../follow/store.ts';
import { getIssue, getSyncState, type SyncState } from '../follow/sync-state.ts';
import { withoutMessage } from '../inputs/commit-changes.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import { CommitRef } from './commit.ts';

const SyncStateEnum = builder.enumType('SyncState', {
  description: 'Whether a stack runs the files of its branch. It says nothing about its health.',
  values: toEnumValues<SyncState>({
    SYNCED: 'The files at the head of the branch were deployed, and its services still match them.',
    PENDING: 'A sync is about to begin, or the branch has not been read yet.',
    SYNCING: 'A deployment is running.',
    OUT_OF_SYNC:
      'It runs other files, because it is manual or paused, or was rolled back by a user. Or its services differ from git: see `syncWarnings`.',
    WAITING: 'The sync continues by itself once its `issue` is gone.',
    FAILED: 'The files are not tried again until they change, or a user syncs.',
    UNKNOWN:
      'Its last sync succeeded, but Skep cannot confirm that it runs what git says: see `syncWarnings`.',
  }),
});

const SyncIssueKindEnum = builder.enumType('SyncIssueKind', {
  description: 'Why a commit does not run.',
  values: toEnumValues<SyncIssueKind>({
    FAILED: 'Its files are invalid, or its deployment failed.',
    RETRYING: 'A transient failure. Skep tries again.',
    NEEDS_APPROVAL:
      'It needs an approval, a permission or the confirmation of a variable, or it would put data at risk.',
    NEEDS_INPUT: 'A variable or a local file is missing.',
    NEEDS_OBJECT: 'An external network, secret or config is missing.',
    CANNOT_RUN: 'No node fits a service, its port is taken, or its image is missing. Skep keeps checking.',
  }),
});

const SyncIssueRef = builder.objectRef<SyncIssue>('SyncIssue').implement({
  description: 'Why the files of a commit do not run.',
  fields: (t) => ({
    kind: t.expose('kind', { type: SyncIssueKindEnum }),
    commit: t.field({ type: CommitRef, resolve: ({ commit }) => fromDeployedCommit(commit) }),
    failure: t.expose('failure', { type: FailureRef }),
    since: t.field({ type: 'DateTime', resolve: ({ since }) => new Date(since) }),
    isRolledBack: t.boolean({ resolve: ({ isRolledBack }) => isRolledBack ?? false }),
  }),
});

const SyncPauseRef = builder.objectRef<SourcePause>('SyncPause').implement({
  description: 'Who paused the syncs of a stack, directly or by a rollback, an undo or its removal.',
  fields: (t) => ({
    by: t.exposeString('by', { description: 'The name of the user or key.' }),
    reason: t.exposeString('reason', { nullable: true }),
    at: t.field({ type: 'DateTime', resolve: ({ at }) => new Date(at) }),
    operationId: t.exposeID('operationId'),
  }),
});

const ServiceDriftRef = builder.objectRef<ServiceDrift>('ServiceDrift').implement({
  description: 'A service that differs from the last sync of its stack.',
  fields: (t) => ({
    service: t.exposeString('service'),
    changedBy: t.expose('changedBy', {
      type: ActorRef,
      nullable: true,
      description: 'Who changed it last, if the audit log says.',
    }),
    changedAt: t.expose('changedAt', { type: 'DateTime', nullable: true }),
  }),
});

const OptionsRef = builder.objectRef<SourceOptions>('GitSourceOptions').implement({
  description: 'The options of `followStack`, without the values of variables and files.',
  fields: (t) => ({
    variableNames: t.stringList({ resolve: ({ variables }) => Object.keys(variables).sort() }),
    confirmedVariables: t.exposeStringList('confirmedVariables'),
    localFiles: t.stringList({ resolve: ({ localFiles }) => localFiles.map(({ path }) => path) }),
    readDotEnv: t.exposeBoolean('readsDotEnv'),
    hostFolder: t.exposeString('hostFolder', { nullable: true }),
    mountsAsConfigs: t.exposeBoolean('mountsAsConfigs'),
    prune: t.boolean({ resolve: ({ deploy }) => deploy.prune ?? false }),
    resolveImage: t.field({
      type: ResolveImageEnum,
      resolve: ({ deploy }) => deploy.resolveImage ?? 'ALWAYS',
    }),
    requireDigest: t.boolean({ resolve: ({ deploy }) => deploy.requireDigest ?? false }),
    rerunJobs: t.boolean({ resolve: ({ deploy }) => deploy.rerunJobs ?? false }),
    rollbackOnFailure: t.boolean({ resolve: ({ deploy }) => deploy.rollbackOnFailure ?? false }),
    deadlineSeconds: t.int({ nullable: true, resolve: ({ deploy }) => deploy.deadlineSeconds }),
  }),
});

const GitSourceRef = builder.objectRef<GitSource>('GitSource').implement({
  description: 'Makes a stack follow files of a git repository. It exists even if the stack has no services.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'Also the id of its actor.' }),
    clusterId: t.exposeID('clusterId'),
    stack: t.exposeString('stack'),
    actor: t.field({
      type: ActorRef,
      description: 'Who deploys its commits.',
      resolve: (source, _, context) => toSourceActor(context, source),
    }),
    repositoryId: t.exposeID('repositoryId'),
    repositoryName: t.string({
      resolve: ({ repositoryId }, _, { repositories }) =>
        repositories.get(repositoryId)?.name ?? repositoryId,
    }),
    paths: t.stringList({ description: 'Its stack files.', resolve: ({ options }) => options?.paths ?? [] }),
    options: t.expose('options', {
      type: OptionsRef,
      nullable: true,
      description: 'Null if they were encrypted with another server key.',
    }),
    isManual: t.exposeBoolean('isManual', { description: 'Commits wait for `syncRepository`.' }),
    pause: t.expose('pause', {
      type: SyncPauseRef,
      nullable: true,
      description: 'Null unless it is paused.',
    }),
    state: t.field({
      type: SyncStateEnum,
      resolve: (source, _, { syncMonitor }) => getSyncState(syncMonitor.observe(source)),
    }),
    syncWarnings: t.field({
      type: [WarningRef],
      description:
        'How it differs from its last sync, and why Skep cannot tell. Codes: FETCH_FAILED, SERVICES_NOT_READ, SERVICES_MISSING, SERVICES_CHANGED, SERVICES_SCALED, SERVICES_EXTRA, MOUNTED_FILES_CHANGED.',
      resolve: (stored, _, context) => {
        const source = context.syncMonitor.observe(stored);
        return [...listReadWarnings(context, source), ...listDifferenceWarnings(context, source)].map(
          (warning) => withPlace(warning, { cluster: source.clusterId, stack: source.stack }),
        );
      },
    }),
    issue: t.field({
      type: SyncIssueRef,
      nullable: true,
      description: 'What failed or waits. It stays until a later sync has ended.',
      resolve: (source, _, context) => getIssue(context.syncMonitor.observe(source).status),
    }),
    headCommit: t.field({
      type: CommitRef,
      nullable: true,
      description:
        'The newest commit of the branch. It need not change this stack, and then has no subject and author if you see only some stacks.',
      resolve: ({ id, clusterId, repositoryId }, _, { repositories, syncMonitor, principals, requester }) => {
        const head = repositories.get(repositoryId)?.head;
        if (!head || principals.authorize(requester.actor, 'cluster:read', wholeCluster(clusterId)))
          return head;
        const lastChange = syncMonitor.getLastChange(id);
        return lastChange?.id === head.id ? fromDeployedCommit(lastChange) : withoutMessage(head);
      },
    }),
    lastChangeCommit: t.field({
      type: CommitRef,
      nullable: true,
      description:
        'The last commit that changed its files, which a sync records. If that is not known, a later one without subject and author. Null until the branch has been read.',
      resolve: ({ id }, _, { syncMonitor }) => {
        const commit = syncMonitor.getLastChange(id);
        return commit && fromDeployedCommit(commit);
      },
    }),
    runningCommit: t.field({
      type: CommitRef,
      nullable: true,
      description: 'The commit of the last successful deployment or rollback. Null if that had none.',
      resolve: async (source, _, context) => {
        const commit = await findRunningCommit(context, source);
        return commit && fromDeployedCommit(commit);
      },
    }),
    syncedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'The end of the last successful sync.',
      resolve: ({ status: { synced } }) => synced && new Date(synced.at),
    }),
    operationId: t.id({
      nullable: true,
      description: 'The `deployStack` of the running or last sync.',
      resolve: ({ status }) => status.attempt?.operationId,
    }),
    drift: t.field({
      type: [ServiceDriftRef],
      nullable: true,
      description:
        'The services that others changed since the last sync. Only a commit that changes this stack, or `syncRepository`, reverts that. Read live. Null during a sync, without a stored version, or if the cluster cannot be read.',
      extensions: { cost: 100 },
      resolve: (source, _, context) => readDrift(context, source),
    }),
    followedBy: t.exposeString('followedBy', { description: 'The name of the user or key.' }),
    followedAt: t.expose('followedAt', { type: 'DateTime' }),
  }),
});

builder.queryField('gitSources', (t) =>
  t.field({
    type: [GitSourceRef],
    ...withPermission('cluster:read', 'The stacks that follow git and that you can see, sorted by stack.'),
    args: {
      cluster: t.arg.id({ description: 'Default: all clusters that you can see.' }),
      repository: t.arg.string({ description: 'Its name or id.' }),
      stack: t.arg.string(),
    },
    resolve: (_, { cluster, repository, stack }, context) =>
      listQueriedClusters(context, cluster).flatMap(({ id }) => {
        const scope = context.principals.getStackScope(context.requester.actor, 'cluster:read', id);
        const hasRepository = ({ repositoryId }: GitSource): boolean =>
          repository == null ||
          [repositoryId, context.repositories.get(repositoryId)?.name.toLowerCase()].includes(
            repository.toLowerCase(),
          );
        return context.gitSources
          .list(id)
          .filter((source) => isInStackScope(scope, source.stack) && source.stack === (stack ?? source.stack))
          .filter(hasRepository);
      }),
  }),
);

builder.objectField(StackRef, 'gitSource', (t) =>
  t.field({
    type: GitSourceRef,
    nullable: true,
    description: 'Null unless it follows git.',
    resolve: ({ name, services }, _, { gitSources }) => gitSources.find(services[0]?.clusterId ?? '', name),
  }),
);

const GitSourceEvent = builder
  .objectRef<ChangeEvent & { of: SourceEventPayload }>('GitSourceEvent')
  .implement({
    interfaces: [ChangeEventRef],
    description:
      'ADDED: a stack is followed. UPDATED: its options or the state of its sync changed. REMOVED: it is unfollowed.',
    fields: (t) => ({
      clusterId: t.id({ resolve: ({ of }) => of.clusterId }),
      stack: t.string({ resolve: ({ of }) => of.stack }),
      state: t.field({ type: SyncStateEnum, description: 'At that time.', resolve: ({ of }) => of.state }),
      isPaused: t.boolean({ resolve: ({ of }) => of.isPaused }),
    }),
  });

addChangeSubscription('gitSourceChanged', {
  type: GitSourceEvent,
  topic: 'GIT_SOURCE',
  permission: 'cluster:read',
  description: 'Sends every change of the stacks that follow git.',
  args: (arg) => ({ cluster: arg.id({ description: 'Default: all clusters that you can see.' }) }),
  matches: ({ clusterId }, { cluster }) => cluster == null || clusterId === cluster,
});
