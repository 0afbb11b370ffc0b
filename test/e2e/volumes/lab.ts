// A swarm with one database, and what its engines say about tasks and volumes.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { EngineKind } from '../../../lab/machines.ts';
import { at } from '../../support/at.ts';
import { listNodes } from '../../support/docker.ts';
import { listTasks } from '../../support/services.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type Member, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { getVolumePath } from '../../support/volume-tree.ts';
import { deleteVolume, readVolume, writeVolume } from '../../support/volumes.ts';

export const service = 'shop_db';
export const volume = 'shop_rows';

export type Lab = Awaited<ReturnType<typeof startLab>>;

export type Outcome = {
  state: string;
  failure: { message: string; nextSteps: { command: string | null }[] } | null;
  guards: { guard: string; message: string }[];
  warnings: { code: string; message: string }[];
};

export const readRows = ({ host }: Member, name = volume): string[] => {
  const path = host.files && `${getVolumePath(host, name)}/rows`;
  const text = path ? existsSync(path) && readFileSync(path, 'utf8') : readVolume(host, name)?.rows;
  return (text || '').split('\n').filter(Boolean);
};

export const writeRow = (member: Member, row: string, name = volume): void => {
  const { host } = member;
  if (host.files) appendFileSync(`${getVolumePath(host, name)}/rows`, `${row}\n`);
  else writeVolume(host, name, { rows: [...readRows(member, name), row].join('\n') });
};

export const startLab = async (engines: EngineKind) => {
  const system = await startSystem({
    engines,
    hosts: 4,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
  });
  const manager = at(system.members, 0).host;
  const workers = system.members.slice(1);
  const cli = createAdminCli(system);
  await Promise.all(workers.map(({ host }) => host.importImage?.()));
  const cluster = await system.formSwarm();

  const perform = async (mutation: string, input: object): Promise<Outcome> => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const fields =
      'state failure { message nextSteps { command } } guards { guard message } warnings { code message }';
    const { result } = await system.graphql(
      `mutation($input: ${type}!) { result: ${mutation}(input: $input) { ${fields} } }`,
      { input: { cluster, waitSeconds: 120, ...input } },
    );
    return result;
  };

  return {
    system,
    manager,
    workers,
    perform,
    succeed: async (mutation: string, input: object): Promise<void> => {
      const outcome = await perform(mutation, input);
      expect(outcome.state, `${mutation}: ${JSON.stringify(outcome)}`).toBe('SUCCEEDED');
    },
    /** Runs a command that Skep has printed. */
    runCommand: async (command: string): Promise<void> => {
      for (const part of command.split(' && ')) {
        const { code, out, err } = await cli(part.replace(/^skep /, ''));
        expect(code, `${part}\n${out}${err}`).toBe(0);
      }
    },
    /** Deletes the volume with Docker, together with the containers of ended tasks. */
    eraseVolume: ({ host }: Member, name = volume): Promise<void> => deleteVolume(host, name),
    /** Waits until this many tasks run and Skep has seen them, and returns their hosts. */
    waitForTasks: (count: number, failed: Member | null): Promise<Member[]> =>
      until(
        async () => {
          const [nodes, tasks] = await Promise.all([listNodes(manager), listTasks(manager)]);
          const findWorker = (nodeId: string | undefined): Member | undefined =>
            workers.find(
              ({ host }) => host.hostname === nodes.find(({ ID }) => ID === nodeId)?.Description.Hostname,
            );
          const running = tasks.filter(
            ({ NodeID, Status }) => Status.State === 'running' && (findWorker(NodeID) ?? failed) !== failed,
          );
          expect(running.map(({ DesiredState }) => DesiredState)).toEqual(Array(count).fill('running'));
          const seen = await system.graphql(
            `{ service(id: "${service}") { tasks { id state desiredState } } }`,
          );
          const seenIds = seen.service.tasks
            .filter(
              ({ state, desiredState }: Record<string, string>) =>
                state === 'RUNNING' && desiredState === 'RUNNING',
            )
            .map(({ id }: { id: string }) => id);
          expect(seenIds.sort()).toEqual(running.map(({ ID }) => ID).sort());
          return running.flatMap(({ NodeID }) => findWorker(NodeID) ?? []);
        },
        `${count} tasks run`,
        90_000,
        100,
      ),
    waitForNode: ({ host }: Member, state: 'READY' | 'DOWN'): Promise<unknown> =>
      until(
        async () => {
          const { node } = await system.graphql(
            `{ node(ref: "${host.hostname}") { status { state } host { status } } }`,
          );
          return node.status.state === state && (node.host.status === 'CONNECTED') === (state === 'READY');
        },
        `${host.hostname} is ${state}`,
        90_000,
        100,
      ),
  };
};
