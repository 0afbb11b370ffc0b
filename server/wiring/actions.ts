// Lists every action that the operation runner can execute, and the rules that it applies to all of them.

import { createAccountAction, setPasswordAction } from '../access/account-actions.ts';
import { createApiKeyAction, createSignInLinkAction } from '../access/actions.ts';
import type { ApiKeys } from '../access/api-keys.ts';
import { type InviteAccountDeps, inviteAccountAction } from '../access/invite-account.ts';
import {
  addSecondFactorAction,
  removeSecondFactorAction,
  type SecondFactorDeps,
} from '../access/second-factor-actions.ts';
import type { AuditSealer } from '../audit/sealer.ts';
import type { FollowDeps } from '../features/deploy/git/follow/deps.ts';
import { followStackAction } from '../features/deploy/git/follow/follow.ts';
import { pauseStackAction, resumeStackAction } from '../features/deploy/git/follow/pause.ts';
import { createDriftRule, withPause, withSyncChecks } from '../features/deploy/git/follow/stack-hooks.ts';
import { syncRepositoryAction } from '../features/deploy/git/follow/sync-repository.ts';
import { createForgottenSourcesRule, unfollowStackAction } from '../features/deploy/git/follow/unfollow.ts';
import { predictUpdateEffects } from '../features/deploy/git/plan/update-warnings.ts';
import {
  addRepositoryAction,
  type RepositoryDeps,
  removeRepositoryAction,
  updateRepositoryAction,
} from '../features/deploy/git/repository/actions.ts';
import { approveStackAction } from '../features/deploy/stacks/approvals/approve.ts';
import { revokeStackApprovalsAction } from '../features/deploy/stacks/approvals/revoke.ts';
import { deployStackAction } from '../features/deploy/stacks/deploy.ts';
import type { StacksDeps } from '../features/deploy/stacks/plan/checks.ts';
import { removeStackAction } from '../features/deploy/stacks/remove.ts';
import { rollbackStackAction } from '../features/deploy/stacks/rollback/roll-back.ts';
import type { RollbackBudget } from '../features/deploy/stacks/rollback/rollback-budget.ts';
import type { ParseStack } from '../features/deploy/stacks/source.ts';
import type { UndoDeps } from '../features/deploy/undo/plan.ts';
import { undoOperationAction } from '../features/deploy/undo/undo.ts';
import type { RebuildDeps } from '../features/disaster-recovery/rebuild/deps.ts';
import { rebuildClusterAction } from '../features/disaster-recovery/rebuild/rebuild.ts';
import { isReplacedCluster } from '../features/disaster-recovery/recovery/lost-hosts.ts';
import { pruneHostsAction } from '../features/inspect/usage/prune.ts';
import {
  type ConfirmEnrolmentsDeps,
  confirmEnrolmentsAction,
} from '../features/machines/auto-join/confirm-enrolments.ts';
import { createEnrolmentAction } from '../features/machines/auto-join/create-enrolment.ts';
import { findJoinHold } from '../features/machines/auto-join/holds.ts';
import { createDataMover } from '../features/machines/decommission/data-mover.ts';
import { removeEphemeralHostAction } from '../features/machines/ephemeral/remove-host.ts';
import { applyFleetAction } from '../features/machines/fleet/apply.ts';
import type { ApplyFleetDeps } from '../features/machines/fleet/execute-step.ts';
import { forgetFleetAction } from '../features/machines/fleet/forget.ts';
import { pauseMaintenanceAction, resumeMaintenanceAction } from '../features/machines/maintenance/control.ts';
import type { MaintenanceDeps } from '../features/machines/maintenance/deps.ts';
import { proceedMaintenanceAction } from '../features/machines/maintenance/proceed.ts';
import { rollMaintenanceAction } from '../features/machines/maintenance/roll.ts';
import { createRunningCommandRule } from '../features/machines/maintenance/running-commands.ts';
import { rebalanceClusterAction } from '../features/machines/rebalance/rebalance.ts';
import { replaceHostAction } from '../features/machines/replacement/replace.ts';
import {
  type ChannelDeps,
  createChannelAction,
  deleteChannelAction,
  testChannelAction,
  updateChannelAction,
} from '../features/monitoring/notifications/actions.ts';
import { type DismissDeps, dismissProblemAction } from '../features/monitoring/problems/dismiss-action.ts';
import {
  createSilenceAction,
  deleteSilenceAction,
  type SilenceDeps,
} from '../features/monitoring/problems/silence-actions.ts';
import {
  createWebhookAction,
  deleteWebhookAction,
  rotateWebhookSecretAction,
  updateWebhookAction,
} from '../features/monitoring/webhooks/actions.ts';
import { redeliverAction, testWebhookAction } from '../features/monitoring/webhooks/send-actions.ts';
import type { OffboardingDeps } from '../features/people/offboarding/item.ts';
import { revokeAccessAction } from '../features/people/offboarding/revoke-access.ts';
import { createAccessLossActions } from '../features/people/offboarding/warn-on-loss.ts';
import { createAutomaticPinActions } from '../features/storage/automatic-pins/actions.ts';
import { createServiceProtection } from '../features/storage/automatic-pins/service-protection.ts';
import type { AutomaticPinDeps } from '../features/storage/automatic-pins/validate.ts';
import { listPinsInStackFile, withAutomaticPins } from '../features/storage/automatic-pins/with-pins.ts';
import { withRetainedCopy } from '../features/storage/move/accept-retained-copy.ts';
import { createUnfinishedCopyRule } from '../features/storage/move/activation-guard.ts';
import type { MoveDeps } from '../features/storage/move/deps.ts';
import { finishMoveAction } from '../features/storage/move/finish.ts';
import { moveServiceAction } from '../features/storage/move/move.ts';
import { createMovePlanner } from '../features/storage/move/planner.ts';
import { orderPinHoldsAction } from '../features/storage/pin-holds/order-action.ts';
import { releaseHeldPinAction } from '../features/storage/pin-holds/release.ts';
import { restartAfterPinHoldAction } from '../features/storage/pin-holds/restart.ts';
import { removeStaleVolumeAction } from '../features/storage/volumes/remove-stale.ts';
import { forgetHostAction, releaseHostAction, renameHostAction, revokeHostAction } from '../hosts/actions.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import type { JoinLines } from '../hosts/join-lines.ts';
import type { MemberLinkDeps } from '../hosts/preflight/member-links.ts';
import { preflightAction } from '../hosts/preflight/preflight.ts';
import type { PublishedPortDeps } from '../hosts/preflight/published-port-findings.ts';
import type { RemovedHosts } from '../hosts/removed-hosts.ts';
import { revokeEnrolmentAction } from '../hosts/revoke-enrolment.ts';
import { type UpdateAgentsDeps, updateAgentsAction } from '../hosts/update-agents.ts';
import type { AnyAction } from '../operations/action.ts';
import { cancelOperationAction } from '../operations/cancel.ts';
import type { Operations } from '../operations/operations.ts';
import type { Rule } from '../operations/rules.ts';
import { sealAuditAction } from '../operations/seal-audit.ts';
import {
  adoptClusterAction,
  forgetClusterAction,
  renameClusterAction,
} from '../swarm/clusters/actions/adopt.ts';
import { initClusterAction } from '../swarm/clusters/actions/init.ts';
import { rotateCaAction } from '../swarm/clusters/actions/rotate-ca.ts';
import type { UnlockKeyDeps } from '../swarm/clusters/actions/store-unlock-key.ts';
import { revealUnlockKeyAction, rotateUnlockKeyAction } from '../swarm/clusters/actions/unlock-key.ts';
import { updateClusterAction } from '../swarm/clusters/actions/update.ts';
import type { ClusterDiscovery } from '../swarm/clusters/observe/discover.ts';
import { removeTemporaryChangesAction } from '../swarm/drain/clean-up.ts';
import { decommissionNodesAction } from '../swarm/drain/decommission.ts';
import { drainNodesAction } from '../swarm/drain/drain.ts';
import {
  describeStoredData,
  warnAboutDissolution,
  warnAboutNodeRemoval,
} from '../swarm/drain/removal-warnings.ts';
import type { MembershipDeps } from '../swarm/membership/deps.ts';
import { dissolveClusterAction } from '../swarm/membership/dissolve.ts';
import { joinHostsAction } from '../swarm/membership/join/join.ts';
import { leaveSwarmAction } from '../swarm/membership/leave/leave.ts';
import { checkNoLeftoverTasks } from '../swarm/membership/leftover-tasks.ts';
import { recoverClusterAction } from '../swarm/membership/recover.ts';
import { removeNodesAction } from '../swarm/membership/remove.ts';
import { unlockHostsAction } from '../swarm/membership/unlock.ts';
import { createNetworkAction } from '../swarm/networks/create.ts';
import { removeNetworkAction } from '../swarm/networks/remove.ts';
import { setNodeAvailabilityAction } from '../swarm/nodes/availability.ts';
import { type CopyCheckDeps, createCloneRule } from '../swarm/nodes/copied-nodes.ts';
import { demoteNodesAction } from '../swarm/nodes/demote.ts';
import type { DrainGuards } from '../swarm/nodes/drain-guards.ts';
import { updateNodeLabelsAction } from '../swarm/nodes/labels.ts';
import { promoteNodesAction } from '../swarm/nodes/promote.ts';
import type { FindNodes } from '../swarm/nodes/reference.ts';
import type { WorkloadReader } from '../swarm/nodes/workload.ts';
import { createSecretOrConfigAction } from '../swarm/secrets/create.ts';
import { removeSecretOrConfigAction } from '../swarm/secrets/remove.ts';
import { createServiceAction } from '../swarm/services/create.ts';
import { acceptDataMoveAction } from '../swarm/services/data/accept-move.ts';
import { createOldWriterCheck } from '../swarm/services/data/await-old-writers.ts';
import type { DataTracker } from '../swarm/services/data/inventory/tracker.ts';
import { listPinLabelsOfHost } from '../swarm/services/data/pins/labels.ts';
import { pinServiceAction } from '../swarm/services/data/pins/pin.ts';
import { unpinServiceAction } from '../swarm/services/data/pins/unpin.ts';
import { createResultingStateRule } from '../swarm/services/data/protection/resulting-state-rule.ts';
import { createProtectedDataRule } from '../swarm/services/data/protection/rule.ts';
import { createProtectedServiceRule } from '../swarm/services/data/protection/service-rule.ts';
import { warnAboutJoinData } from '../swarm/services/data/warnings/join-data-warnings.ts';
import type { ServicesDeps } from '../swarm/services/deps.ts';
import {
  removeRegistryCredentialsAction,
  saveRegistryCredentialsAction,
} from '../swarm/services/registry-credentials.ts';
import { removeServiceAction } from '../swarm/services/remove.ts';
import { rollbackServiceAction } from '../swarm/services/rollback/roll-back.ts';
import { createRollbackRule } from '../swarm/services/rollback/rollback-warning.ts';
import { createRunningDeploymentRule } from '../swarm/services/rollout/running-deployments.ts';
import { rotateSecretOrConfigAction } from '../swarm/services/rotate.ts';
import { scaleServiceAction } from '../swarm/services/scale.ts';
import type { SwarmState } from '../swarm/services/state.ts';
import { updateServiceAction } from '../swarm/services/update.ts';
import { revealJoinTokenAction, rotateJoinTokenAction } from '../swarm/tokens/join-tokens.ts';

export type ActionDeps = InviteAccountDeps &
  SecondFactorDeps &
  OffboardingDeps &
  ConfirmEnrolmentsDeps &
  MemberLinkDeps &
  Pick<MaintenanceDeps, 'dataPaths'> &
  PublishedPortDeps &
  MembershipDeps &
  CopyCheckDeps &
  ServicesDeps &
  StacksDeps &
  SilenceDeps &
  DismissDeps &
  RepositoryDeps &
  FollowDeps &
  RebuildDeps &
  MoveDeps &
  AutomaticPinDeps &
  UnlockKeyDeps &
  ChannelDeps & {
    /** This is a function because the runner is created after its actions. */
    operations: () => Operations;
    db: UndoDeps['db'];
    sealHistory: AuditSealer;
    apiKeys: ApiKeys;
    enrolments: Enrolments;
    removedHosts: RemovedHosts;
    joinLines: JoinLines;
    agentProgram: UpdateAgentsDeps['agentProgram'];
    discover: ClusterDiscovery;
    find: FindNodes;
    guards: DrainGuards;
    workload: WorkloadReader;
    dataTracker: DataTracker;
    state: SwarmState;
    hooks: MaintenanceDeps['hooks'];
    engineOutages: MaintenanceDeps['engineOutages'];
    tasksOf: WorkloadReader['ofNode'];
    parseStack: ParseStack;
    rollbackBudget: RollbackBudget;
    planFleet: ApplyFleetDeps['planFleet'];
    declarations: ApplyFleetDeps['declarations'];
  };

export const createRules = (deps: ActionDeps): Rule[] => [
  createCloneRule(deps),
  createUnfinishedCopyRule(deps),
  createDriftRule(deps),
  createForgottenSourcesRule(deps),
  createRollbackRule(deps),
  createRunningCommandRule(deps),
  createRunningDeploymentRule(deps),
  createResultingStateRule(deps),
  createProtectedDataRule(deps),
  createProtectedServiceRule(deps),
];

export const createActions = (deps: ActionDeps): AnyAction[] => {
  const { operations, apiKeys, principals, clock } = deps;
  const serviceProtection = createServiceProtection(deps);
  return [
    cancelOperationAction(operations, principals),
    sealAuditAction(deps.sealHistory),
    createApiKeyAction(apiKeys, principals, clock),
    ...createAccessLossActions(deps),
    revokeAccessAction(deps),
    createSignInLinkAction(principals, deps.tickets),
    createAccountAction(deps),
    setPasswordAction(deps),
    inviteAccountAction(deps),
    addSecondFactorAction(deps),
    removeSecondFactorAction(deps),
    createEnrolmentAction(deps),
    confirmEnrolmentsAction(deps),
    revokeEnrolmentAction(deps),
    renameHostAction(deps),
    revokeHostAction(deps),
    releaseHostAction(deps),
    forgetHostAction(deps),
    replaceHostAction(deps),
    removeEphemeralHostAction(deps),
    updateAgentsAction(deps),
    pruneHostsAction(deps),
    removeStaleVolumeAction(deps),
    preflightAction(deps),
    initClusterAction(deps, checkNoLeftoverTasks.bind(null, deps)),
    adoptClusterAction(deps, serviceProtection),
    renameClusterAction(deps),
    forgetClusterAction(deps),
    revealJoinTokenAction(deps),
    revealUnlockKeyAction(deps),
    rotateJoinTokenAction(deps),
    updateClusterAction(deps, serviceProtection),
    rotateUnlockKeyAction(deps),
    rotateCaAction(deps),
    promoteNodesAction(deps),
    demoteNodesAction(deps),
    setNodeAvailabilityAction({ ...deps, oldWriters: createOldWriterCheck(deps) }),
    drainNodesAction(deps),
    updateNodeLabelsAction(deps),
    joinHostsAction({
      ...deps,
      warnAboutJoinData: warnAboutJoinData.bind(null, deps),
      findJoinHold: findJoinHold.bind(null, deps),
      listPinLabels: listPinLabelsOfHost.bind(null, deps.pins),
    }),
    leaveSwarmAction(
      {
        ...deps,
        describeStoredData: describeStoredData.bind(null, deps.dataTracker),
        isReplacedCluster: isReplacedCluster.bind(null, deps),
      },
      warnAboutNodeRemoval.bind(null, deps),
    ),
    recoverClusterAction(deps),
    dissolveClusterAction(deps, warnAboutDissolution.bind(null, deps)),
    rebuildClusterAction(deps),
    removeNodesAction(deps, warnAboutNodeRemoval.bind(null, deps)),
    unlockHostsAction(deps),
    decommissionNodesAction(deps, createDataMover({ ...deps, planMoves: createMovePlanner(deps) })),
    removeTemporaryChangesAction(deps),
    createSecretOrConfigAction(deps, 'SECRET'),
    removeSecretOrConfigAction(deps, 'SECRET'),
    createSecretOrConfigAction(deps, 'CONFIG'),
    removeSecretOrConfigAction(deps, 'CONFIG'),
    createNetworkAction(deps),
    removeNetworkAction(deps),
    saveRegistryCredentialsAction(deps),
    removeRegistryCredentialsAction(deps),
    withAutomaticPins(deps, createServiceAction(deps)),
    withAutomaticPins(deps, updateServiceAction(deps)),
    withAutomaticPins(deps, scaleServiceAction(deps)),
    withAutomaticPins(deps, withPause(deps, rollbackServiceAction(deps), 'a service was rolled back')),
    removeServiceAction(deps),
    withRetainedCopy(deps, acceptDataMoveAction(deps)),
    moveServiceAction(deps),
    finishMoveAction(deps),
    pinServiceAction(deps),
    unpinServiceAction(deps),
    ...createAutomaticPinActions(deps),
    orderPinHoldsAction(deps),
    releaseHeldPinAction(deps),
    restartAfterPinHoldAction(deps),
    rotateSecretOrConfigAction(deps, 'SECRET'),
    rotateSecretOrConfigAction(deps, 'CONFIG'),
    withAutomaticPins(deps, withSyncChecks(deps, deployStackAction(deps)), listPinsInStackFile),
    withPause(deps, removeStackAction(deps), 'the stack was removed'),
    withAutomaticPins(deps, withPause(deps, rollbackStackAction(deps), 'the stack was rolled back')),
    approveStackAction(deps),
    revokeStackApprovalsAction(deps),
    addRepositoryAction(deps),
    updateRepositoryAction(deps, (operation, update) => predictUpdateEffects(deps, operation, update)),
    removeRepositoryAction(deps),
    syncRepositoryAction(deps),
    followStackAction(deps),
    pauseStackAction(deps),
    resumeStackAction(deps),
    unfollowStackAction(deps),
    applyFleetAction(deps),
    forgetFleetAction(deps),
    undoOperationAction(deps),
    rollMaintenanceAction(deps),
    proceedMaintenanceAction(deps),
    pauseMaintenanceAction(deps),
    resumeMaintenanceAction(deps),
    rebalanceClusterAction(deps),
    createWebhookAction(deps),
    updateWebhookAction(deps),
    rotateWebhookSecretAction(deps),
    deleteWebhookAction(deps),
    testWebhookAction(deps),
    redeliverAction(deps),
    createChannelAction(deps),
    updateChannelAction(deps),
    testChannelAction(deps),
    deleteChannelAction(deps),
    createSilenceAction(deps),
    deleteSilenceAction(deps),
    dismissProblemAction(deps),
  ];
};
