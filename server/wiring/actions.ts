// Every action there is, each with the parts that it needs: what the one door for change can do.
import {
  type AccountParts,
  createAccountAction,
  deleteAccountAction,
  setPasswordAction,
  updateAccountAction,
} from '../access/account-actions.ts';
import { createApiKeyAction, createSignInLinkAction, revokeApiKeyAction } from '../access/actions.ts';
import type { ApiKeys } from '../access/api-keys.ts';
import { revokeSessionAction } from '../access/revoke-session.ts';
import type { SealHistory } from '../audit/seal-history.ts';
import { applyFleetAction } from '../features/fleet/apply.ts';
import type { ApplyFleetParts } from '../features/fleet/carry.ts';
import { forgetFleetAction } from '../features/fleet/forget.ts';
import type { MaintenanceParts } from '../features/maintenance/parts.ts';
import { rollMaintenanceAction } from '../features/maintenance/roll.ts';
import {
  pauseMaintenanceAction,
  proceedMaintenanceAction,
  resumeMaintenanceAction,
} from '../features/maintenance/steer.ts';
import type { StacksParts } from '../features/stacks/checks.ts';
import { deployStackAction } from '../features/stacks/deploy.ts';
import { removeStackAction } from '../features/stacks/remove.ts';
import { rollbackStackAction } from '../features/stacks/roll-back.ts';
import type { ParseStack } from '../features/stacks/source.ts';
import type { UndoParts } from '../features/undo/plan.ts';
import { undoOperationAction } from '../features/undo/undo.ts';
import { pruneHostsAction } from '../features/usage/prune.ts';
import {
  createWebhookAction,
  deleteWebhookAction,
  rotateWebhookSecretAction,
  updateWebhookAction,
  type WebhookParts,
} from '../features/webhooks/actions.ts';
import { redeliverAction, testWebhookAction } from '../features/webhooks/send-actions.ts';
import {
  createEnrolmentAction,
  forgetHostAction,
  releaseHostAction,
  renameHostAction,
  revokeHostAction,
} from '../hosts/actions.ts';
import type { Enrolments } from '../hosts/enrolments.ts';
import { preflightAction } from '../hosts/preflight/preflight.ts';
import { type UpdateAgentsParts, updateAgentsAction } from '../hosts/update-agents.ts';
import type { AnyAction } from '../operations/action.ts';
import { cancelOperationAction } from '../operations/cancel.ts';
import type { Operations } from '../operations/operations.ts';
import { sealAuditAction } from '../operations/seal-audit.ts';
import {
  adoptClusterAction,
  forgetClusterAction,
  renameClusterAction,
} from '../swarm/clusters/actions/adopt.ts';
import { initClusterAction } from '../swarm/clusters/actions/init.ts';
import { revealJoinTokenAction, rotateJoinTokenAction } from '../swarm/clusters/actions/join-tokens.ts';
import { rotateCaAction } from '../swarm/clusters/actions/rotate-ca.ts';
import { revealUnlockKeyAction, rotateUnlockKeyAction } from '../swarm/clusters/actions/unlock-key.ts';
import { updateClusterAction } from '../swarm/clusters/actions/update.ts';
import type { Discover } from '../swarm/clusters/observe/discover.ts';
import { decommissionNodesAction } from '../swarm/membership/decommission.ts';
import { dissolveClusterAction } from '../swarm/membership/dissolve.ts';
import type { MembershipParts } from '../swarm/membership/join.ts';
import { joinHostsAction } from '../swarm/membership/join.ts';
import { leaveSwarmAction } from '../swarm/membership/leave.ts';
import { recoverClusterAction } from '../swarm/membership/recover.ts';
import { removeNodesAction } from '../swarm/membership/remove.ts';
import { unlockHostsAction } from '../swarm/membership/unlock.ts';
import { createNetworkAction } from '../swarm/networks/create.ts';
import { removeNetworkAction } from '../swarm/networks/remove.ts';
import { setNodeAvailabilityAction } from '../swarm/nodes/availability.ts';
import { drainNodesAction } from '../swarm/nodes/drain.ts';
import type { DrainGuards } from '../swarm/nodes/drain-guards.ts';
import { updateNodeLabelsAction } from '../swarm/nodes/labels.ts';
import type { FindNodes } from '../swarm/nodes/reference.ts';
import { demoteNodesAction, promoteNodesAction } from '../swarm/nodes/roles.ts';
import type { ReadWorkload } from '../swarm/nodes/workload.ts';
import { createKeptAction } from '../swarm/secrets/create.ts';
import { removeKeptAction } from '../swarm/secrets/remove.ts';
import { createServiceAction } from '../swarm/services/create.ts';
import { warnOfRollbacks } from '../swarm/services/needed-to-roll-back.ts';
import type { ServicesParts } from '../swarm/services/parts.ts';
import {
  removeRegistryCredentialsAction,
  saveRegistryCredentialsAction,
} from '../swarm/services/registry-credentials.ts';
import { removeServiceAction } from '../swarm/services/remove.ts';
import { rollbackServiceAction } from '../swarm/services/roll-back.ts';
import { rotateKeptAction } from '../swarm/services/rotate.ts';
import { scaleServiceAction } from '../swarm/services/scale.ts';
import type { SwarmState } from '../swarm/services/state.ts';
import { updateServiceAction } from '../swarm/services/update.ts';

export type ActionParts = AccountParts &
  MembershipParts &
  ServicesParts &
  StacksParts &
  WebhookParts & {
    /** Late, for the door is built with its actions. */
    operations: () => Operations;
    db: UndoParts['db'];
    sealHistory: SealHistory;
    apiKeys: ApiKeys;
    enrolments: Enrolments;
    agentProgram: UpdateAgentsParts['agentProgram'];
    discover: Discover;
    find: FindNodes;
    guards: DrainGuards;
    workload: ReadWorkload;
    state: SwarmState;
    hooks: MaintenanceParts['hooks'];
    away: MaintenanceParts['away'];
    parseStack: ParseStack;
    planFleet: ApplyFleetParts['planFleet'];
    declarations: ApplyFleetParts['declarations'];
  };

export const createActions = (parts: ActionParts): AnyAction[] => {
  const { operations, authorise, apiKeys, holders, enrolments, clock } = parts;
  return [
    cancelOperationAction(operations, authorise),
    sealAuditAction(parts.sealHistory),
    createApiKeyAction(apiKeys, holders, clock),
    revokeApiKeyAction(apiKeys, holders),
    createSignInLinkAction(holders, parts.tickets),
    revokeSessionAction(parts),
    createAccountAction(parts),
    updateAccountAction(parts),
    deleteAccountAction(parts),
    setPasswordAction(parts),
    createEnrolmentAction(enrolments),
    renameHostAction(parts),
    revokeHostAction(parts),
    releaseHostAction(parts),
    forgetHostAction(parts),
    updateAgentsAction(parts),
    pruneHostsAction(parts),
    preflightAction({
      ...parts,
      dataPathPortOf: (id) => parts.clusters.find(id)?.swarm?.dataPathPort || null,
    }),
    initClusterAction(parts),
    adoptClusterAction(parts),
    renameClusterAction(parts),
    forgetClusterAction(parts),
    revealJoinTokenAction(parts),
    revealUnlockKeyAction(parts),
    rotateJoinTokenAction(parts),
    updateClusterAction(parts),
    rotateUnlockKeyAction(parts),
    rotateCaAction(parts),
    promoteNodesAction(parts),
    demoteNodesAction(parts),
    setNodeAvailabilityAction(parts),
    drainNodesAction(parts),
    updateNodeLabelsAction(parts),
    joinHostsAction(parts),
    leaveSwarmAction(parts),
    recoverClusterAction(parts),
    dissolveClusterAction(parts),
    removeNodesAction(parts),
    unlockHostsAction(parts),
    decommissionNodesAction(parts),
    createKeptAction(parts, 'SECRET'),
    warnOfRollbacks(parts, removeKeptAction(parts, 'SECRET')),
    createKeptAction(parts, 'CONFIG'),
    warnOfRollbacks(parts, removeKeptAction(parts, 'CONFIG')),
    createNetworkAction(parts),
    warnOfRollbacks(parts, removeNetworkAction(parts)),
    saveRegistryCredentialsAction(parts),
    removeRegistryCredentialsAction(parts),
    createServiceAction(parts),
    updateServiceAction(parts),
    scaleServiceAction(parts),
    rollbackServiceAction(parts),
    removeServiceAction({ ...parts, tasksOf: parts.workload.ofNode }),
    rotateKeptAction(parts, 'SECRET'),
    rotateKeptAction(parts, 'CONFIG'),
    deployStackAction(parts),
    removeStackAction(parts),
    rollbackStackAction(parts),
    applyFleetAction(parts),
    forgetFleetAction(parts),
    undoOperationAction(parts),
    rollMaintenanceAction(parts),
    proceedMaintenanceAction(parts),
    pauseMaintenanceAction(parts),
    resumeMaintenanceAction(parts),
    createWebhookAction(parts),
    updateWebhookAction(parts),
    rotateWebhookSecretAction(parts),
    deleteWebhookAction(parts),
    testWebhookAction(parts),
    redeliverAction(parts),
  ];
};
