// Measures what clients notice while every engine of a swarm is restarted, with Skep and with the docker CLI. The
// client resolves services by DNS round robin, so the routing mesh is not measured.
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { startPollingClient } from '../../test/support/patching/client.ts';
import { describeFailures } from '../../test/support/patching/failures.ts';
import { rollWithDocker, rollWithSkep, startPatchingLab } from '../../test/support/patching/roll.ts';
import {
  databaseService,
  networkName,
  startWorkload,
  statelessServices,
} from '../../test/support/patching/workload.ts';
import type { Measure } from '../measure.ts';

type Totals = { downtimeSeconds: number; failedRequests: number };

export const patching: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'patchDowntime',
      what: 'Downtime of 4 stateless services, summed, while 5 real engines restart, against a roll with the docker CLI',
      unit: 's',
      compare: 'ours',
      goal: 0,
    },
    {
      id: 'patchFailedRequests',
      what: 'Failed requests in the same rolls, through DNS round robin; the routing mesh is not measured',
      unit: 'requests',
      compare: 'difference',
      goal: 0,
    },
  ],
  run: async (context) => {
    const unavailableReason = findRealEngineBlocker();
    if (unavailableReason !== null) throw new Error(`needs real engines: ${unavailableReason}`);
    const lab = await context.manage(
      () => startPatchingLab('20.10', context.short ? { nodes: 2, managers: 1 } : { nodes: 5, managers: 3 }),
      ({ system }) => system.stop(),
    );
    const hosts = context.short ? lab.hosts.slice(1) : lab.hosts;

    const measure = async (
      name: string,
      roll: typeof rollWithDocker | typeof rollWithSkep,
    ): Promise<Totals> => {
      const workload = await startWorkload(lab.manager, lab.client, lab.hosts.length);
      const client = await startPollingClient(lab.client, networkName, [
        ...statelessServices,
        databaseService,
      ]);
      await roll(lab, hosts);
      // A service that stays away is part of the result.
      await client.waitForAnswers().catch((error: Error) => context.log(`${name}: ${error.cause ?? error}`));
      const { [databaseService]: database, ...stateless } = await client.read();
      await client.stop();
      for (const line of await describeFailures(lab.manager, stateless)) context.log(`${name}: ${line}`);
      await workload.remove();
      const sum = (key: keyof Totals | 'requests'): number =>
        Object.values(stateless).reduce((total, availability) => total + availability[key], 0);
      const data = database?.bodies.length === 1 ? 'has its data' : 'started on an empty volume';
      context.log(
        `${name}: ${sum('downtimeSeconds').toFixed(1)} s of downtime, ${sum('failedRequests')} of ${sum('requests')} requests failed; the database ${data}`,
      );
      return { downtimeSeconds: sum('downtimeSeconds'), failedRequests: sum('failedRequests') };
    };

    const ours = await measure('Skep', rollWithSkep);
    const reference = await measure('docker', rollWithDocker);
    return {
      patchDowntime: [{ ours: ours.downtimeSeconds, reference: reference.downtimeSeconds }],
      patchFailedRequests: [{ ours: ours.failedRequests, reference: reference.failedRequests }],
    };
  },
};
