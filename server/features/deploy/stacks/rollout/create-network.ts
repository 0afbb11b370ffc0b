// Creates the networks of a stack. An engine still lists a removed network while its last tasks stop, so a
// deployment right after `docker stack rm` finds networks that the swarm no longer has:
// https://github.com/moby/moby/issues/29293
import type { DesiredObject } from '../../../../../stack-file/stack.ts';
import type { Target } from '../../../../operations/operation.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../../platform/failure.ts';
import { readNetworks } from '../../../../swarm/networks/network.ts';
import type { ExecutionContext } from '../deployment.ts';
import { sendDeployCommand } from './send.ts';

/** Tasks can take a long time to stop. */
const removalTimeoutMs = 120_000;

/** @returns the id of the network. */
export const createNetwork = async (
  context: ExecutionContext,
  target: Target,
  { name, spec }: Pick<DesiredObject, 'name' | 'spec'>,
  stepSuffix = '',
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
  return (await sendDeployCommand(context, target, body, [], stepSuffix)).networkId;
};

const recreateNetwork = async (
  context: ExecutionContext,
  id: string,
  network: DesiredObject,
): Promise<void> => {
  const { deps, run, plan } = context;
  await run.step('wait', id, async (report) => {
    report(`${network.name} was removed, and its last tasks still end`);
    const isGone = async (): Promise<true | null> => {
      const result = await readNetworks(deps, plan.clusterId, true).catch(ignoreFailure);
      return result && !result.networks.some((candidate) => candidate.id === id) ? true : null;
    };
    await waitFor(run, isGone, { timeoutMs: removalTimeoutMs, intervalMs: 500 });
  });
  const target = context.targets.find(
    (candidate) => candidate.kind === 'NETWORK' && candidate.name === network.name,
  );
  if (!target) return;
  target.id = null;
  target.id = await createNetwork(context, target, network, ':again');
  run.changed(target.id, [{ path: 'name', old: null, new: network.name }]);
  context.done.push({ kind: 'NETWORK', id: target.id, name: network.name, did: 'CREATE' });
};

/**
 * Recreates the network that the error names, once for all its services.
 * @returns false if the error is about something else.
 */
export const recreateMissingNetwork = async (context: ExecutionContext, error: unknown): Promise<boolean> => {
  if (!(error instanceof Failure)) return false;
  // Both the engine and the agent name a missing network by its id.
  const { id = '', name } =
    context.current.networks.find((candidate) => error.message.includes(candidate.id)) ?? {};
  const network = context.stack.networks.find((candidate) => candidate.name === name);
  if (!network) return false;
  const pending = context.recreatedNetworks.get(id) ?? recreateNetwork(context, id, network);
  context.recreatedNetworks.set(id, pending);
  await pending;
  return true;
};
