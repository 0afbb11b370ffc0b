// A swarm with one manager, and blank machines that start their agents with an install command.
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { type AgentProcess, startAgent } from '../../../../../lab/processes.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { startInProcessAgent } from '../../../../support/in-process.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createProblemLog } from '../../../../support/problem-log.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

export type LineFixture = Awaited<ReturnType<typeof startLineFixture>>;
export type Line = { id: string; secret: string };

export const poolLabels = [{ key: 'pool', value: 'web' }];

/** The machines are called m1, m2 and so on. m1 is the manager, and the others have no agent. */
export const startLineFixture = async (options: Partial<Parameters<typeof startSystem>[0]>) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    prefix: 'm',
    enrolledHosts: 1,
    ...options,
  });
  const cluster = await system.formSwarm();
  const manager = at(system.members, 0);
  const engine = createEngineApi(manager.host);
  const perform = createPerform(system.server.url, system.server.adminKey);
  const skep = createAdminCli(system);
  const blank = system.machines.hosts.slice(1);
  const agents: AgentProcess[] = [];

  const readJoinStatus = ({ stateDir }: AgentProcess): string =>
    /^join (.*)$/m.exec(readFileSync(join(stateDir, 'connection-status'), 'utf8'))?.[1] ?? '';
  const listNodes = async ({ hostname }: Pick<LabHost, 'hostname'>): Promise<any[]> =>
    (await engine.get('/nodes')).filter(({ Description }: any) => Description?.Hostname === hostname);

  return {
    system,
    cluster,
    manager,
    engine,
    perform,
    skep,
    problems: createProblemLog(system, skep),
    listNodes,
    readJoinStatus,
    takeMachine: (): LabHost => blank.shift() ?? expect.fail('no blank machine is left'),
    createLine: async (settings: object = {}, name?: string): Promise<Line> => {
      const input = { name, minutes: 600, join: { cluster, labels: poolLabels, ...settings } };
      const { payload } = await perform('createEnrolment', input);
      return { id: payload.enrolment.id, secret: payload.secret };
    },
    /** @param env makes the agent a process of its own. */
    boot: async (host: LabHost, { secret }: Line, env?: NodeJS.ProcessEnv): Promise<AgentProcess> => {
      const { clock, clockEnv } = system.machines;
      const agentOptions = {
        dir: mkdtempSync(join(system.dir, 'boot-')),
        host,
        server: system.server.agentUrl,
        enrolment: secret,
        env: { ...clockEnv, ...env },
      };
      const agent = await (env || host.netns
        ? startAgent(agentOptions)
        : startInProcessAgent({ ...agentOptions, ...(!options.processes && { clock }) }));
      agents.push(agent);
      return agent;
    },
    /** Waits for the status that the install script reads. */
    waitForStatus: (agent: AgentProcess, pattern: RegExp): Promise<unknown> =>
      until(
        () => {
          expect(readJoinStatus(agent)).toMatch(pattern);
          return true;
        },
        `the join status is ${pattern}`,
        90_000,
      ),
    expectJoinedOnce: async (host: LabHost): Promise<void> =>
      expect(await listNodes(host)).toMatchObject([
        {
          Spec: { Role: 'worker', Availability: 'active', Labels: { pool: 'web' } },
          Status: { State: 'ready' },
        },
      ]),
    stop: async (): Promise<void> => {
      await Promise.all(agents.map((agent) => agent.end()));
      await system.stop();
    },
  };
};
