// A pin and an unpin end as requested, without a restart of the task, wherever the server is killed.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runKilledAtFailpoint } from '../../../../../support/kill-at-failpoint.ts';
import {
  database,
  type PinFixture,
  startPinFixture,
  toPinConstraint,
  withVolume,
} from '../../../../../support/pin-fixture.ts';

const env: NodeJS.ProcessEnv = {};
let swarm: PinFixture;

beforeAll(async () => {
  swarm = await startPinFixture({ processes: 'server', env });
  await swarm.deploy('shop', database('1'), withVolume);
}, 240_000);
afterAll(() => swarm?.system.stop());

it.each(['command.beforeSend', 'command.afterSend@2', 'command.afterResult@2'])(
  'resumes after %s',
  async (failpoint) => {
    const before = await swarm.listRunning('shop_db');
    const run = (mutation: string) =>
      runKilledAtFailpoint(swarm.system, env, failpoint, mutation, {
        cluster: swarm.cluster,
        service: 'shop_db',
      });
    const readState = async () => {
      const { Spec, PreviousSpec } = await swarm.inspect('shop_db');
      return {
        isPinned: [Spec, PreviousSpec].map(({ TaskTemplate }) =>
          TaskTemplate.Placement.Constraints.includes(toPinConstraint('shop_db')),
        ),
        labelled: await swarm.listLabelled('shop_db'),
        tasks: await swarm.listRunning('shop_db'),
      };
    };
    expect(await run('pinService')).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readState()).toEqual({
      isPinned: [true, true],
      labelled: [before[0]?.hostname],
      tasks: before,
    });
    expect(await run('unpinService')).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readState()).toEqual({ isPinned: [false, false], labelled: [], tasks: before });
  },
);
