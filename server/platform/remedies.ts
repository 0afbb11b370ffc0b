// Remedies that several failures share. Released versions of `skep` recognize the hints, so those must not change.
import { type Remedy, remedy } from './failure.ts';
import type { FindingDetails } from './finding.ts';
import { mutationStep, type NextStep, nextStep, viewStep } from './next-step.ts';
import { skep } from './steps/skep.ts';

export const remedies = {
  listClusters: remedy('list clusters', nextStep('List clusters', skep.listClusters())),
  listHosts: remedy('list hosts', nextStep('List hosts', skep.listHosts())),
  listEnrolments: remedy('list enrolments', nextStep('List install commands', skep.listEnrolments())),
  listNodes: remedy('list nodes', nextStep('List nodes', skep.listNodes())),
  listNetworks: remedy('list networks', nextStep('List networks', skep.listObjects('network'))),
  listSecrets: remedy('list secrets', nextStep('List secrets', skep.listObjects('secret'))),
  listConfigs: remedy('list configs', nextStep('List configs', skep.listObjects('config'))),
  listAccounts: remedy('list accounts', nextStep('List accounts', skep.listAccounts())),
  listApiKeys: remedy('list apiKeys', nextStep('List keys', skep.listKeys())),
  listOperations: remedy('list operations', nextStep('List operations', skep.listOperations())),
  listWebhooks: remedy('list webhooks', nextStep('List webhooks', skep.listWebhooks())),
  createCluster: remedy(
    'create a new cluster with initCluster',
    nextStep('Create a new cluster', skep.initCluster('HOST', 'NAME')),
  ),
  planFleet: remedy(
    'check planFleet, then apply the document again',
    nextStep('Check the plan, then apply the document again', skep.planFleet()),
  ),
} satisfies Record<string, Remedy>;

/** The steps for an operation that blocks another one. */
const listBlockerSteps = (id: string): NextStep[] => [
  viewStep('Wait for it', skep.waitForOperation(id)),
  mutationStep('Or cancel it', skep.cancelOperation(id)),
];

/** Waiting for a maintenance may never end, because it can itself wait for a go-ahead. */
export const suggestContinuingMaintenance = (): NextStep =>
  viewStep('See what the maintenance waits for, and let it continue', skep.showMaintenance());

/** The details of a BUSY failure that another operation causes. */
export const describeBlocker = (id: string, title: string, isMaintenance = false): FindingDetails => ({
  title,
  subjects: [{ kind: 'OPERATION', id, name: id }],
  nextSteps: [...(isMaintenance ? [suggestContinuingMaintenance()] : []), ...listBlockerSteps(id)],
});
