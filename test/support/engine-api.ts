// Calls an engine directly through its socket, so that tests can compare Skep's view with the engine's.
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { LabHost } from '../../lab/host.ts';
import { until } from './until.ts';

export type EngineApi = {
  get(path: string): Promise<any>;
  /** Returns status and body, also if the engine refuses the call. A join may take 20 seconds. */
  post(path: string, body?: object): Promise<{ status: number; text: string }>;
  /** Returns the result of GET /nodes, keyed by hostname. */
  nodes(): Promise<Record<string, any>>;
};

export const createEngineApi = ({ socketPath }: Pick<LabHost, 'socketPath'>): EngineApi => {
  const get = async (path: string): Promise<any> => {
    const { status, text } = await callEngine(socketPath, { path });
    if (status !== 200) throw new Error(`GET ${path}: ${status} ${text}`);
    return JSON.parse(text);
  };
  return {
    get,
    post: (path, body = {}) => callEngine(socketPath, { method: 'POST', path, body }),
    nodes: async () => {
      const nodes: any[] = await get('/nodes');
      return Object.fromEntries(nodes.map((node) => [node.Description.Hostname, node]));
    },
  };
};

/** Reads the settings of a swarm that users control, to check that a refused operation changed nothing. */
export const readSwarmSettings = async ({ get }: EngineApi): Promise<unknown> => {
  const [nodes, swarm] = [(await get('/nodes')) as any[], await get('/swarm')];
  return {
    nodes: nodes.map(({ ID, Spec }) => ({ ID, Spec })),
    swarm: { ID: swarm.ID, Spec: swarm.Spec, JoinTokens: swarm.JoinTokens },
  };
};

/** A leader that has lost its majority still answers reads for a while, also after Skep has reported NO_LEADER. */
export const waitForStepDown = ({ nodes }: EngineApi): Promise<unknown> =>
  until(async () => (await nodes().catch(() => null)) === null, 'the leader has stepped down', 90_000);
