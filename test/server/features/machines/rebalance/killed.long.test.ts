// A server that is killed while it rebalances finishes the work, and leaves no extra replica behind.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { runKilledAtFailpoint } from '../../../../support/kill-at-failpoint.ts';
import { repetitions } from '../../../../support/repetitions.ts';
import { removeServices } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { createUnevenServices, readSpec, readSpread, watchRunningTasks } from './fixture.ts';

describe(`a server that is killed while it rebalances, ${enginesLabel}`, () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let cluster: string;
  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3, processes: 'server', env });
    cluster = await system.formSwarm();
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  });
  afterAll(() => system?.stop());

  // A move has three writes: the extra replica, its removal, and one that clears Docker's previous spec.
  it.each(
    repetitions(
      ['command.afterResult@1'],
      ['command.beforeSend@1', 'command.beforeSend@2', 'command.afterResult@2', 'command.afterResult@3'],
    ),
  )('at %s', async (failpoint) => {
    const manager = at(system.members, 0).host;
    await removeServices(manager);
    await createUnevenServices(manager, [{ name: 'web', replicas: 3 }]);
    const { result, min } = await watchRunningTasks(manager, 'web', () =>
      runKilledAtFailpoint(system, env, failpoint, 'rebalanceCluster', { cluster }),
    );
    expect({ state: result.state, failure: result.failure, min }).toEqual({
      state: 'SUCCEEDED',
      failure: null,
      min: 3,
    });
    expect(await readSpread(manager, 'web')).toEqual([1, 1, 1]);
    const { Mode, Labels } = await readSpec(manager, 'web');
    expect({ Mode, Labels }).toEqual({ Mode: { Replicated: { Replicas: 3 } }, Labels: {} });
  });
});
