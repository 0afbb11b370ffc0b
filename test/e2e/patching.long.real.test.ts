// Graceful maintenance restarts every engine of a swarm while a client polls its services: `npm test -- --patching`.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../support/engines.ts';
import { startPollingClient } from '../support/patching/client.ts';
import { type PatchingLab, rollWithSkep, startPatchingLab } from '../support/patching/roll.ts';
import {
  databaseService,
  networkName,
  startWorkload,
  statelessServices,
} from '../support/patching/workload.ts';
import { hasFewRepetitions } from '../support/repetitions.ts';

const nodes = hasFewRepetitions ? 3 : 5;

describe.skipIf(engines.kind !== 'real')(
  `patching ${nodes} machines with three managers, ${enginesLabel}`,
  () => {
    let lab: PatchingLab;
    beforeAll(async () => {
      lab = await startPatchingLab(engines.version, { nodes, managers: 3 });
    }, 600_000);
    afterAll(() => lab?.system.stop());

    it('keeps the stateless services up, and ends with the data, the specs and an even spread', async () => {
      const workload = await startWorkload(lab.manager, lab.client, lab.hosts.length);
      const specs = await workload.readSpecs();
      const [database] = await workload.listRunning(databaseService);
      const client = await startPollingClient(lab.client, networkName, [
        ...statelessServices,
        databaseService,
      ]);

      const restarted = await rollWithSkep(lab, lab.hosts);

      expect(restarted.toSorted()).toEqual(lab.hosts.map(({ hostname }) => hostname).toSorted());
      const listNodeIds = async (service: string) =>
        (await workload.listRunning(service)).map(({ NodeID }) => NodeID);
      for (const [service, count] of Object.entries({ web: nodes, api: 2, single: 1, monitor: nodes })) {
        const nodeIds = await listNodeIds(service);
        expect({ service, tasks: nodeIds.length, nodes: new Set(nodeIds).size }).toEqual({
          service,
          tasks: count,
          nodes: count,
        });
      }
      expect(await listNodeIds(databaseService)).toEqual([database?.NodeID]);
      expect(await workload.readSpecs()).toEqual(specs);

      await client.waitForAnswers();
      const observed = await client.read();
      console.table(observed, ['downtimeSeconds', 'requests', 'failedRequests']);
      for (const service of statelessServices)
        expect(observed[service], service).toMatchObject({ downtimeSeconds: 0 });
      // The database stops with its node, which shows that the client notices an outage.
      expect(observed[databaseService]?.downtimeSeconds).toBeGreaterThan(0);
      expect(observed[databaseService]?.bodies).toHaveLength(1);
    }, 1_800_000);
  },
);
