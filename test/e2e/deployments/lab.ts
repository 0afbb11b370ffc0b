// The swarm, server and private registry on which the model plays, and its calls to the API.

import { createRequester } from '../../../lab/client.ts';
import type { LabHost } from '../../../lab/host.ts';
import type { EngineKind } from '../../../lab/machines.ts';
import { reservePort } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { changeNode } from '../../support/docker.ts';
import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { getPassword, getRegistrySkipReason, startRegistry } from '../../support/registry.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import type { PlannedStep } from './checks.ts';

export type Outcome = {
  id: string;
  state: string;
  failure: { code: string; message: string } | null;
  warnings: { code: string; message: string }[];
  stackReport: { version: number | null; steps: PlannedStep[] } | null;
};

export type DeploymentLab = {
  system: System;
  /** The manager. */
  host: LabHost;
  cluster: string;
  privateImage: string;
  monitorSeconds: number;
  /** Two minutes of real time, because a fast clock does not speed up the work of a change. */
  deadlineSeconds: number;
  /** The `credentials` input that a caller with a docker login sends. */
  credentials: readonly object[];
  hasSavedCredentials(): boolean;
  toggleSavedCredentials(): Promise<void>;
  /**
   * Runs a mutation to its end.
   * @param killAfterSteps kills and restarts the server once the operation has begun that many steps.
   */
  run(mutation: string, input: object, killAfterSteps?: number | null, key?: string): Promise<Outcome>;
  /** Starts the deployments in order, without waiting between them, and runs them to their ends. */
  deployConcurrently(inputs: readonly object[]): Promise<Outcome[]>;
  /** Returns a key for this stack that may not write secrets or configs. */
  createWeakKey(stack: string): Promise<string>;
  /** Drains a node gracefully, and activates it again. */
  moveTasksOff(nodeId: string): Promise<void>;
  stop(): Promise<void>;
};

const outcomeFields =
  'id state endedAt failure { code message } warnings { code message } stackReport { version steps { kind name writes restarts } }';

const startPrivateRegistry = async (engines: EngineKind, host: LabHost) => {
  if (engines.kind === 'simulated')
    return { name: 'private.test', repository: 'known', password: 'right', stop: () => undefined };
  const reason = getRegistrySkipReason();
  if (reason !== null) throw new Error(reason);
  const { name, serveOn, push, stop } = await startRegistry(await reservePort());
  serveOn(host);
  for (const tag of ['1', '2']) await push('app', tag, tag);
  return { name, repository: 'app', password: getPassword('first'), stop };
};

export const startDeploymentLab = async (engines: EngineKind): Promise<DeploymentLab> => {
  const system = await startSystem({ engines, hosts: 3, processes: 'all' });
  const { graphql, server } = system;
  const { host } = at(system.members, 0);
  const cluster = await system.formSwarm();
  await Promise.all(system.members.map((member) => member.host.importImage?.()));
  const registry = await startPrivateRegistry(engines, host);
  const login = { username: 'ci', password: registry.password };
  const perform = createPerform(server.url, server.adminKey);
  let isSaved = false;

  const kill = async (id: string, afterSteps: number): Promise<void> => {
    await until(async () => {
      const { steps, endedAt } = await readOperation(graphql, id);
      return endedAt !== null || steps.length >= afterSteps;
    }, 'the operation is far enough');
    await server.kill9();
    await restartKilledServer(system);
    await waitForAgents(graphql);
  };

  const finish = async (id: string): Promise<Outcome> => {
    await waitForOperation(graphql, id, 300_000);
    return (await graphql(`query($id: ID!) { operation(id: $id) { ${outcomeFields} } }`, { id })).operation;
  };

  const run: DeploymentLab['run'] = async (mutation, input, killAfterSteps = null, key = server.adminKey) => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const fields = mutation === 'undoOperation' ? `operation { ${outcomeFields} }` : outcomeFields;
    const request = createRequester(() => server.url, key);
    const data = await request(`mutation($input: ${type}!) { ${mutation}(input: $input) { ${fields} } }`, {
      input: { ...input, waitSeconds: killAfterSteps === null ? 100 : 0 },
    });
    const started = data[mutation].operation ?? data[mutation];
    if (started.endedAt !== null) return started;
    if (killAfterSteps !== null) await kill(started.id, killAfterSteps);
    return finish(started.id);
  };

  return {
    system,
    host,
    cluster,
    privateImage: `${registry.name}/${registry.repository}`,
    // A busy real engine may take a second to report that a task has ended.
    monitorSeconds: 3,
    deadlineSeconds: 120 * (engines.kind === 'simulated' ? (engines.speed ?? 1) : 1),
    credentials: [
      { registry: registry.name, auth: Buffer.from(JSON.stringify(login)).toString('base64url') },
    ],
    hasSavedCredentials: () => isSaved,
    toggleSavedCredentials: async () => {
      const input = { cluster, registry: registry.name, ...(!isSaved && login) };
      const { state, failure } = await perform(
        isSaved ? 'removeRegistryCredentials' : 'saveRegistryCredentials',
        input,
      );
      if (state !== 'SUCCEEDED') throw new Error(`credentials: ${failure?.message}`);
      isSaved = !isSaved;
    },
    run,
    deployConcurrently: async (inputs) => {
      const ids: string[] = [];
      for (const input of inputs)
        ids.push((await startOperation(graphql, 'deployStack', { ...input, queue: true })).id);
      return Promise.all(ids.map(finish));
    },
    createWeakKey: async (stack) =>
      (
        await perform('createApiKey', {
          name: stack,
          role: 'VIEWER',
          permissions: ['service:write', 'network:write'],
          stacks: [stack],
        })
      ).payload.key,
    moveTasksOff: async (nodeId) => {
      const { state, failure } = await run('drainNodes', { cluster, nodes: [nodeId], graceful: true });
      await changeNode(host, nodeId, () => ({ Availability: 'active' }));
      if (state !== 'SUCCEEDED') throw new Error(`drain: ${failure?.message}`);
    },
    stop: async () => {
      registry.stop();
      await system.stop();
    },
  };
};
