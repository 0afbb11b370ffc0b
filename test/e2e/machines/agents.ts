// Starts the agents of the machines that are added during a run.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readMembership } from '../../../agent/link/identity.ts';
import type { LabHost } from '../../../lab/host.ts';
import { type AgentProcess, startAgent } from '../../../lab/processes.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { startInProcessAgent } from '../../support/in-process.ts';
import { createRandom } from '../../support/random.ts';
import type { Member, System } from '../../support/system.ts';
import { until } from '../../support/until.ts';

export type StartedAgent = {
  agent: AgentProcess;
  /** The agent reaches the server through it. */
  proxy: FaultProxy;
  /** The settings of the agent's next start. */
  env: NodeJS.ProcessEnv;
};

export type Agents = ReturnType<typeof createAgents>;

export const createAgents = (system: System) => {
  const started: StartedAgent[] = [];

  return {
    /** @param failpoint the agent is killed there once, and started again. */
    start: async (host: LabHost, enrolment: string, failpoint?: string): Promise<StartedAgent> => {
      await host.importImage?.();
      const dir = mkdtempSync(join(system.dir, 'boot-'));
      const [path, failpointFile] = [join(dir, 'proxy.sock'), join(dir, 'failpoints')];
      const proxy = await createFaultProxy({ path, server: system.server.agentUrl, random: createRandom() });
      const env = {
        ...system.machines.clockEnv,
        SKEP_AGENT_BOOT_ID: randomUUID(),
        ...(failpoint && { SKEP_AGENT_FAILPOINTS: `file:${failpointFile}` }),
      };
      if (failpoint) writeFileSync(failpointFile, `${failpoint}=kill`);
      const launch = failpoint || host.netns ? startAgent : startInProcessAgent;
      const agent = await launch({ dir, host, server: proxy.url, enrolment, env });
      started.push({ agent, proxy, env });
      if (failpoint) {
        await waitForExit(agent, `the agent dies at ${failpoint}`);
        rmSync(failpointFile);
        await agent.start();
      }
      return { agent, proxy, env };
    },
    stop: (): Promise<unknown> =>
      Promise.all(started.map(({ agent, proxy }) => agent.end().then(proxy.close))),
  };
};

export const waitForExit = (
  process: Pick<AgentProcess, 'whenEnded'>,
  description: string,
): Promise<boolean> => {
  let hasEnded = false;
  void process.whenEnded().then(() => {
    hasEnded = true;
  });
  return until(() => hasEnded, description, 180_000);
};

/** Waits until the agent has enrolled. Its host's name is the only thing that comes from Skep. */
export const waitForEnrolment = async (
  { graphql }: System,
  host: LabHost,
  agent: AgentProcess,
): Promise<{ member: Member; name: string }> => {
  const hostId = await until(() => readMembership(agent.stateDir)?.host, 'the agent has enrolled', 60_000);
  const data = await graphql('query($id: ID!) { host(id: $id) { name } }', { id: hostId });
  return { member: { host, hostId, agent }, name: data.host.name };
};
