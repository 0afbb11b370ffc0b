// Starts a service with one volume on a chosen host, for tests and benchmarks of the copy that a move makes.
import { at } from './at.ts';
import { callDocker, changeNode } from './docker.ts';
import { createEngineApi } from './engine-api.ts';
import { createService, listTasks } from './services.ts';
import type { Member, System } from './system.ts';
import { until } from './until.ts';

type MoveResult = {
  id: string;
  state: string;
  failure: { code: string; message: string } | null;
  steps: { name: string; startedAt: string; endedAt: string }[];
};

const resultFields = 'id state failure { code message } steps { name startedAt endedAt }';

/**
 * The system's first member must be its manager, and the hosts must have the image bb:1.
 * @param name that of the service and of its volume, which `source` must already have.
 */
export const startVolumeService = async (
  system: System,
  { name, cluster, source, target }: { name: string; cluster: string; source: Member; target: Member },
) => {
  const manager = at(system.members, 0).host;
  const targetNode: string = (await createEngineApi(target.host).get('/info')).Swarm.NodeID;
  // A constraint would rule the target out for the move as well.
  await changeNode(manager, targetNode, () => ({ Availability: 'pause' }));
  const Mounts = [{ Type: 'volume', Source: name, Target: '/data', VolumeOptions: { NoCopy: true } }];
  const id = await createService(manager, { name, container: { Mounts }, updateConfig: { Monitor: 1e8 } });
  await until(
    async () =>
      (await listTasks(manager)).some(
        ({ ServiceID, Status }) => ServiceID === id && Status.State === 'running',
      ),
    `${name} runs`,
    60_000,
  );
  await changeNode(manager, targetNode, () => ({ Availability: 'active' }));
  return {
    /** @throws Error unless the move succeeds. */
    move: async (): Promise<MoveResult> => {
      let operation: MoveResult = (
        await system.graphql(
          `mutation($input: MoveServiceInput!) { moveService(input: $input) { ${resultFields} } }`,
          {
            input: { cluster, service: name, to: targetNode, waitSeconds: 0 },
          },
        )
      ).moveService;
      const hasEnded = async (): Promise<boolean> => {
        const query = `query($id: ID!) { operation(id: $id) { ${resultFields} } }`;
        operation = (await system.graphql(query, { id: operation.id })).operation;
        return !['QUEUED', 'RUNNING'].includes(operation.state);
      };
      await until(hasEnded, `the move of ${name} has ended`, 1_800_000);
      if (operation.state !== 'SUCCEEDED') throw new Error(`the move failed: ${JSON.stringify(operation)}`);
      return operation;
    },
    /** Removes the service and both volumes. */
    remove: async (): Promise<void> => {
      await callDocker(manager, 'DELETE', `/services/${id}`);
      for (const { host } of [source, target])
        await until(
          async () => (await callDocker(host, 'DELETE', `/volumes/${name}`)) === null,
          `${name} is removed`,
          60_000,
        );
    },
  };
};
