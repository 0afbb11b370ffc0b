// The steps of a maintenance, which one person starts and another continues or cancels.
import type { GraphQLRequester } from '../../../lab/client.ts';
import { startOperation, waitForOperation } from '../../support/operations.ts';
import type { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { recordChanges } from './changes.ts';
import { checkEffect } from './check-outcome.ts';
import {
  findEngine,
  pollPauseMs,
  readEngineStateAtRest,
  type SwarmNode,
  takesTasks,
  waitForCertificate,
} from './engine-state.ts';
import type { MachineLab } from './lab.ts';
import { listCopies, listMembers, listRunningHosts, type Machine } from './model.ts';
import type { Author } from './past.ts';
import { listDrainRefusals } from './requests.ts';
import type { Step, StepKind } from './step.ts';
import { compare, requireNone } from './violation.ts';

type Ending = 'proceed' | 'restart and proceed' | 'cancel';

const requireAvailability = async (
  { model }: MachineLab,
  { id }: SwarmNode,
  availability: string,
  author: Author,
): Promise<void> => {
  const state = await readEngineStateAtRest(listRunningHosts(model), model.state);
  requireNone(checkEffect({ nodes: { [id]: { availability } } }, model.state, state));
  recordChanges(model, state, author);
};

const waitForGoAheadPhase = (graphql: GraphQLRequester, id: string): Promise<boolean> =>
  until(
    async () => {
      const query =
        'query($id: ID!) { operation(id: $id) { state failure { message } maintenance { nodes { phase } } } }';
      const { operation } = await graphql(query, { id });
      if (operation.maintenance?.nodes[0]?.phase === 'GO_AHEAD') return true;
      throw new Error(JSON.stringify(operation));
    },
    'the maintenance waits for the go-ahead',
    60_000,
    pollPauseMs,
  );

const maintain = async (
  lab: MachineLab,
  { machine: { host }, node }: { machine: Machine; node: SwarmNode },
  ending: Ending,
  killsServer: boolean,
): Promise<void> => {
  const { system } = lab;
  const starter = lab.createAuthor(system.server.adminKey, 'rollMaintenance');
  // The nodes that are drained or down count as unavailable.
  const input = { nodes: [node.id], maxUnavailable: 100, reason: starter.reason };
  const { id } = await startOperation(system.graphql, 'rollMaintenance', input);
  await waitForGoAheadPhase(system.graphql, id);
  await requireAvailability(lab, node, 'DRAIN', starter);
  if (killsServer) await lab.withoutServer();
  if (ending === 'restart and proceed') {
    await waitForCertificate(host, node);
    await host.stop();
    await host.start();
    await requireAvailability(lab, node, 'DRAIN', starter);
  }

  const isCancelled = ending === 'cancel';
  const mutation = isCancelled ? 'cancelOperation' : 'proceedMaintenance';
  const key = await lab.getColleagueKey();
  const colleague = lab.createAuthor(key, mutation);
  const { state, failure } = await startOperation(system.as(key), mutation, {
    ...(isCancelled ? { id } : { operation: id }),
    reason: colleague.reason,
    waitSeconds: 120,
  });
  requireNone(compare(mutation, { state, failure }, { state: 'SUCCEEDED', failure: null }));
  const outcome = await waitForOperation(system.graphql, id);
  requireNone(
    compare('the maintenance', outcome, { state: isCancelled ? 'CANCELLED' : 'SUCCEEDED', failure: null }),
  );
  await requireAvailability(lab, node, 'ACTIVE', isCancelled ? colleague : starter);
};

/** A maintenance of a manager, or one that moves data, has tests of its own. */
const chooseMaintenance = (lab: MachineLab, random: Random, ending: Ending): Step | undefined => {
  const { state } = lab.model;
  const candidates = listMembers(lab.model).filter(
    ({ machine, node }) =>
      node.role === 'WORKER' &&
      takesTasks(node) &&
      findEngine(state, machine.host)?.services.length === 0 &&
      listDrainRefusals(state, node).length === 0,
  );
  if (candidates.length === 0 || listCopies(lab.model).length > 0) return undefined;
  const member = random.pick(candidates);
  return {
    description: `${member.machine.name} (${ending})`,
    machine: member.machine,
    script: (killsServer) => maintain(lab, member, ending, killsServer).then(() => 'done'),
  };
};

export const maintenanceStepKinds: Readonly<Record<string, StepKind>> = {
  maintain: {
    weight: 2,
    mutation: 'rollMaintenance',
    choose: (lab, random) => chooseMaintenance(lab, random, random.pick(['proceed', 'restart and proceed'])),
  },
  cancel: {
    weight: 2,
    mutation: 'cancelOperation',
    choose: (lab, random) => chooseMaintenance(lab, random, 'cancel'),
  },
};
