// Remedies that several failures share. Released versions of `skep` recognize the hints, so those must not change.
import { sh } from '../../shared/shell-quote.ts';
import { type Remedy, remedy } from './failure.ts';
import type { FindingDetails } from './finding.ts';
import { type NextStep, nextStep, stepView } from './next-step.ts';

export const remedies = {
  listClusters: remedy('list clusters', nextStep('List clusters', 'skep cluster ls')),
  listHosts: remedy('list hosts', nextStep('List hosts', 'skep host ls')),
  listEnrolments: remedy('list enrolments', nextStep('List install lines', 'skep enrolment ls --all')),
  listNodes: remedy('list nodes', nextStep('List nodes', 'skep node ls')),
  listNetworks: remedy('list networks', nextStep('List networks', 'skep network ls')),
  listSecrets: remedy('list secrets', nextStep('List secrets', 'skep secret ls')),
  listConfigs: remedy('list configs', nextStep('List configs', 'skep config ls')),
  listAccounts: remedy('list accounts', nextStep('List accounts', 'skep account ls')),
  listApiKeys: remedy('list apiKeys', nextStep('List keys', 'skep key ls')),
  listOperations: remedy('list operations', nextStep('List operations', 'skep op ls')),
  listWebhooks: remedy('list webhooks', nextStep('List webhooks', 'skep webhook ls')),
  createCluster: remedy(
    'create a new cluster with initCluster',
    nextStep('Create a new cluster', 'skep swarm init --host HOST --name NAME'),
  ),
  planFleet: remedy(
    'check planFleet, then apply the document again',
    nextStep('Check the plan, then apply the document again', 'skep fleet plan FILE'),
  ),
} satisfies Record<string, Remedy>;

/** The steps for an operation that blocks another one. */
const listBlockerSteps = (id: string): NextStep[] => [
  nextStep('Wait for it', sh`skep op wait ${id}`, stepView('OPERATION', id)),
  nextStep('Or cancel it', sh`skep op cancel ${id}`, { name: 'cancelOperation', input: { id } }),
];

/** The details of a BUSY failure that another operation causes. */
export const describeBlocker = (id: string, title: string): FindingDetails => ({
  title,
  subjects: [{ kind: 'OPERATION', id, name: id }],
  nextSteps: listBlockerSteps(id),
});
