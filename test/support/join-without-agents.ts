// Grows a simulated swarm by nodes that have no agent.
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { System } from './system.ts';

/** Joins machines directly through the Docker API, so that they need no agent. */
export const joinWithoutAgents = async (
  system: System,
  count: number,
  manager = system.machines.hosts[0],
): Promise<void> => {
  if (!manager) throw new Error('no host');
  const swarm = JSON.parse((await callEngine(manager.socketPath, { path: '/swarm' })).text);
  const body = {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: swarm.JoinTokens.Worker,
  };
  for (let joined = 0; joined < count; joined += 1) {
    const { socketPath } = await system.machines.addHost();
    const response = await callEngine(socketPath, { method: 'POST', path: '/swarm/join', body });
    if (response.status !== 200) throw new Error(`join: ${response.status} ${response.text}`);
  }
};
