// A manager and a worker with a subscriber of HEALTH, for the tests that impair the worker.
import { expect } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createService, listTasks, removeServices } from '../../../../support/services.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { connect, subscribe } from '../../../../support/ws-subscriber.ts';

export type FaultLab = Awaited<ReturnType<typeof startFaultLab>>;
type Health = { state: string; cause: string | null };

const formatHealth = ({ state, cause }: Health): string => cause ?? state;

export const startFaultLab = async (options: Omit<Parameters<typeof startSystem>[0], 'hosts'>) => {
  const system = await startSystem({ ...options, hosts: 2 });
  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  const cluster = await system.formSwarm();
  const [manager, worker] = [at(system.members, 0), at(system.members, 1)];
  const readWorker = async (): Promise<{ id: string; health: Health }> => {
    const { nodes } = await system.graphql(
      '{ nodes { edges { node { id hostname health { state cause } } } } }',
    );
    return nodes.edges.find(({ node }: any) => node.hostname === worker.host.hostname).node;
  };
  const waitForHealth = (expected: string): Promise<unknown> =>
    until(
      async () => {
        expect(formatHealth((await readWorker()).health)).toBe(expected);
        return true;
      },
      `the worker has the health ${expected}`,
      180_000,
    );
  await waitForHealth('HEALTHY');
  const { id: nodeId } = await readWorker();
  const { eventCursor } = await system.graphql('{ eventCursor }');

  /** Returns the health of each event since the start, once the last one is as expected. */
  const readEvents = async (last: string): Promise<string[]> => {
    const client = connect(system.server.socketUrl, system.server.adminKey);
    const { received } = subscribe(
      client,
      'subscription($after: String) { nodeChanged(after: $after, fields: [HEALTH]) { node { health { state cause } } } }',
      { after: eventCursor },
    );
    const list = (): string[] => received.map(({ node }) => formatHealth(node.health));
    await until(() => list().at(-1) === last, `the last event has ${last}`);
    await client.dispose();
    return list();
  };

  return {
    system,
    cluster,
    manager,
    worker,
    nodeId,
    readWorker,
    waitForHealth,
    readEvents,
    /** A global service keeps trying on the worker. */
    createGlobal: (
      name: string,
      fields: Partial<Parameters<typeof createService>[1]> = {},
    ): Promise<string> =>
      createService(manager.host, {
        name,
        mode: { Global: {} },
        endpoint: { Mode: 'dnsrr' },
        ...fields,
        template: { RestartPolicy: { Condition: 'any', Delay: 3e9 }, ...fields.template },
      }),
    countRejections: async (): Promise<number> =>
      (await listTasks(manager.host)).filter(({ Status }) => Status.State === 'rejected').length,
    waitForRecovery: async (): Promise<void> => {
      await waitForHealth('HEALTHY');
      await waitForProblemToEnd(system, 'TASKS_REJECTED');
    },
    removeServices: (): Promise<void> => removeServices(manager.host),
  };
};
