// Makes the networks of a stack. An engine still shows one that was removed while its last tasks end, so a deployment right
// after `docker stack rm` finds networks that the swarm no longer has: https://github.com/moby/moby/issues/29293
import type { Made } from '../../../stack-file/stack.ts';
import type { Target } from '../../operations/operation.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { readNetworks } from '../../swarm/networks/network.ts';
import type { Context } from './deployment.ts';
import { send } from './send.ts';

/** Tasks may take long to end. */
const endingMs = 120_000;

/** @returns its id. */
export const createNetwork = async (
  context: Context,
  target: Target,
  { name, spec }: Pick<Made, 'name' | 'spec'>,
  again = '',
): Promise<string> => {
  const ignored = {
    attachable: false,
    encrypted: false,
    internal: false,
    ipv6: false,
    subnets: [],
    labels: [],
  };
  const body = { kind: 'CreateNetwork' as const, name, ...ignored, spec };
  return (await send(context, target, body, [], again)).networkId;
};

const renew = async (context: Context, id: string, network: Made): Promise<void> => {
  const { parts, run, plan } = context;
  await run.step('wait', id, async (tell) => {
    tell(`${network.name} was removed, and its last tasks still end`);
    const isGone = async (): Promise<true | null> => {
      const now = await readNetworks(parts, plan.clusterId, true).catch(ignoreFailure);
      return now && !now.networks.some((one) => one.id === id) ? true : null;
    };
    await waitFor(run, isGone, { timeoutMs: endingMs, intervalMs: 500 });
  });
  const target = run.operation.targets.find((each) => each.kind === 'NETWORK' && each.name === network.name);
  if (!target) return;
  target.id = null;
  target.id = await createNetwork(context, target, network, ':again');
  run.changed(target.id, [{ path: 'name', old: null, new: network.name }]);
  plan.done.push({ kind: 'NETWORK', id: target.id, name: network.name, did: 'CREATE' });
};

/** Once for all services on it. @returns false: the failure is about something else. */
export const renewNetworkOf = async (context: Context, error: unknown): Promise<boolean> => {
  if (!(error instanceof Failure)) return false;
  // The engine and the agent both refuse a missing network by its id.
  const { id = '', name } = context.present.networks.find((each) => error.message.includes(each.id)) ?? {};
  const network = context.stack.networks.find((one) => one.name === name);
  if (!network) return false;
  const renewing = context.renewed.get(id) ?? renew(context, id, network);
  context.renewed.set(id, renewing);
  await renewing;
  return true;
};
