// Loses the only manager and rebuilds its cluster on the spare machine. No random step can follow that.
import type { EngineKind } from '../../../lab/machines.ts';
import { at } from '../../support/at.ts';
import { startOperation } from '../../support/operations.ts';
import { until } from '../../support/until.ts';
import { recordChanges } from './changes.ts';
import { createPastCheck } from './check-past.ts';
import { pollPauseMs, readEngineState, readEngineStateAtRest } from './engine-state.ts';
import { type MachineLab, withMachineLab } from './lab.ts';
import { listMembers, listRunningHosts } from './model.ts';
import type { NodeChange, PowerFailure } from './past.ts';
import { powerOff } from './power.ts';
import { readGaps } from './skep-history.ts';
import { compare, requireNone } from './violation.ts';
import { updateWithDocker } from './with-docker.ts';

const succeed = async ({ system }: MachineLab, mutation: string, input: object): Promise<void> => {
  const outcome = await startOperation(system.graphql, mutation, { ...input, waitSeconds: 120 });
  requireNone(compare(mutation, outcome, { failure: null, state: 'SUCCEEDED' }));
};

/** @returns the changes, on all of which Skep agrees. @throws Error at a violation. */
export const playRebuild = (engines: EngineKind): Promise<NodeChange[]> =>
  withMachineLab(engines, async (lab) => {
    const { model, system } = lab;
    const checkPast = await createPastCheck(lab);
    const members = listMembers(model);
    const { machine: manager, node: lostNode } = at(members, 0);
    const spare = at(model.machines, model.machines.length - 1);

    // The rebuild gives this node its availability back. A pause moves no data.
    await updateWithDocker(model.state, at(members, members.length - 1).node.id, { availability: 'PAUSE' });
    await lab.settle();
    await checkPast();

    const causedAt = system.now();
    await powerOff(manager);
    const failure: PowerFailure = { nodeId: lostNode.id, hostId: manager.hostId, causedAt, end: null };
    await until(
      async () => (await readGaps(system.graphql)).some(({ cause }) => cause === 'NO_MANAGER'),
      'Skep misses the manager',
      60_000,
      pollPauseMs,
    );

    const founder = lab.createAuthor(system.server.adminKey, 'initCluster');
    const { hostId: host, host: engine } = spare;
    await succeed(lab, 'initCluster', {
      host,
      name: 'new',
      advertiseAddr: engine.address,
      reason: founder.reason,
    });
    // Nobody can read the old swarm any more, so its nodes stay as they were.
    const founded = await readEngineState(listRunningHosts(model), null);
    recordChanges(model, { ...founded, nodes: [...model.state.nodes, ...founded.nodes] }, founder);
    model.blindMoments.push({ at: system.now(), cause: 'NO_MANAGER' });

    const rebuilder = lab.createAuthor(system.server.adminKey, 'rebuildCluster');
    // The services would need the data, which has tests of its own.
    const input = { cluster: 'test', into: 'new', confirm: 'test', poweredOff: [manager.name] };
    await succeed(lab, 'rebuildCluster', { ...input, skip: ['ledger', 'archive'], reason: rebuilder.reason });
    model.state = await readEngineStateAtRest(listRunningHosts(model), null);
    recordChanges(model, model.state, rebuilder);
    model.powerFailures.push({ ...failure, end: { reason: 'CLUSTER_GONE', causedAt }, isOptional: true });
    await checkPast();
    return model.changeList.changes;
  });
