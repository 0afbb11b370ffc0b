// A simulated swarm whose machines can be swapped for blank ones.

import { expect } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createProblemLog } from '../../../../support/problem-log.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type Member, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

export type ReplacementFixture = Awaited<ReturnType<typeof startReplacementFixture>>;

/** The hosts are called m1, m2 and so on, and m1 is the leader. */
export const startReplacementFixture = async (
  managers: number,
  options: Partial<Parameters<typeof startSystem>[0]>,
) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    prefix: 'm',
    ...options,
  });
  const cluster = await system.formSwarm({ managers });
  const leader = at(system.members, 0).host;
  const engine = createEngineApi(leader);
  const perform = createPerform(system.server.url, system.server.adminKey);
  const skep = createAdminCli(system);
  const findMember = (hostname: string): Member =>
    system.members.find(({ host }) => host.hostname === hostname) ?? expect.fail(`no member ${hostname}`);
  const listNodes = async (hostname: string): Promise<any[]> =>
    (await engine.get('/nodes')).filter(({ Description }: any) => Description.Hostname === hostname);
  const waitUntilDown = (nodeId: string) =>
    until(
      async () =>
        (await system.graphql(`{ node(ref: "${nodeId}") { status { state } } }`)).node.status.state ===
        'DOWN',
      'the old node is Down',
    );

  return {
    system,
    cluster,
    leader,
    engine,
    perform,
    skep,
    problems: createProblemLog(system, skep),
    findMember,
    listNodes,
    waitUntilDown,
    listHostNames: async (): Promise<string[]> =>
      (await system.graphql('{ hosts { edges { node { name } } } }')).hosts.edges.map(
        ({ node }: any) => node.name,
      ),
    /** Counts all tasks, also ended ones, that the service has had on the node. */
    countTasks: async (serviceId: string, nodeId: string): Promise<number> =>
      (await listTasks(leader)).filter(
        ({ ServiceID, NodeID }) => ServiceID === serviceId && NodeID === nodeId,
      ).length,
    /** Runs a service with a filled volume of its name on a machine. @returns its id. */
    createDatabase: async (
      name: string,
      hostname: string,
      constraint: string,
      mode?: object,
    ): Promise<string> => {
      // Simulated tasks create no volumes.
      const machine = system.machines.world?.engines().find((other) => other.hostname === hostname);
      machine?.disk.volumes.set(name, { bytes: 1_000 });
      const id = await createService(leader, {
        name,
        ...(mode && { mode }),
        container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
        template: { Placement: { Constraints: [constraint] } },
      });
      await until(async () => {
        const query = `{ service(cluster: "${cluster}", id: "${name}") { tasks { state } data { source } } }`;
        const { tasks, data } = (await system.graphql(query)).service;
        return tasks.some(({ state }: any) => state === 'RUNNING') && (mode !== undefined || data.length > 0);
      }, `Skep knows the data of ${name}`);
      // The API shows a place a moment before the inventory has stored it, and a test may destroy its machine at once.
      const isStored = async (): Promise<boolean> =>
        (
          await queryDatabase(system.dir, 'SELECT "detailsJson" FROM "DataRecord" WHERE "serviceId" = ?', id)
        ).some(({ detailsJson }) => JSON.parse(detailsJson).role === 'HOME');
      if (mode === undefined) await until(isStored, `the home of ${name} is stored`);
      return id;
    },
    /** Swaps the machine for a blank one, enrols that, and waits until the old node is Down. */
    swapMachine: async (hostname: string) => {
      const old = findMember(hostname);
      const oldNodeId: string = at(await listNodes(hostname), 0).ID;
      const fresh = await system.enrol(await system.replaceMachine(old));
      await waitUntilDown(oldNodeId);
      return { old, oldNodeId, fresh, input: { hostId: old.hostId, replacementId: fresh.hostId } };
    },
  };
};
