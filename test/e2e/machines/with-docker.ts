// Changes the swarm without Skep, with the calls that the docker CLI makes.
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, changeNode, readNode } from '../../support/docker.ts';
import { until } from '../../support/until.ts';
import { type EngineState, listNodeEngines, type NodeSettings, type SwarmNode } from './engine-state.ts';

export const joinWithDocker = async (
  { manager }: EngineState,
  host: LabHost,
  role: string,
): Promise<void> => {
  const { JoinTokens } = await callDocker<Record<string, any>>(manager, 'GET', '/swarm');
  await callDocker(host, 'POST', '/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: role === 'MANAGER' ? JoinTokens.Manager : JoinTokens.Worker,
  });
};

export const leaveWithDocker = (host: LabHost, force = false): Promise<void> =>
  callDocker(host, 'POST', `/swarm/leave?force=${force}`);

export const updateWithDocker = (
  { manager }: EngineState,
  id: string,
  { role, availability, labels }: Partial<NodeSettings>,
): Promise<void> =>
  changeNode(manager, id, () => ({
    ...(role && { Role: role === 'MANAGER' ? 'manager' : 'worker' }),
    ...(availability && { Availability: availability.toLowerCase() }),
    ...(labels && { Labels: labels }),
  }));

/** Removes a worker, which leaves first if it runs. */
export const removeWithDocker = async (state: EngineState, { id }: SwarmNode): Promise<void> => {
  for (const { host } of listNodeEngines(state, id)) await leaveWithDocker(host);
  await until(
    async () => (await readNode(state.manager, id)).Status.State === 'down',
    'the node is Down',
    60_000,
  );
  await callDocker(state.manager, 'DELETE', `/nodes/${id}`);
};
