// The ports of simulated hosts, as the preflight of a join probes them. No packet is sent.
import type { ProbeListener } from '../../agent/commands/probe-listen.ts';
import type { Probe } from '../../agent/commands/probe-send.ts';
import type { ProbePoint } from '../../agent/commands/probe-wire.ts';
import type { HostNetwork } from '../../agent/observe/host-network.ts';
import type { ProbeOutcome } from '../../protocol/results/probes.ts';
import type { Engine, World } from './model.ts';

const managerPort = 2_377;
const gossipPort = 7_946;

export type SimulatedPorts = {
  createProbeListener(address: string): ProbeListener;
  createProbeSender(address: string): HostNetwork['sendProbes'];
};

const toKey = ({ address, port, protocol }: ProbePoint): string => `${address} ${port}/${protocol}`;

const isEngineListening = ({ process, membership }: Engine, { port, protocol }: ProbePoint): boolean =>
  process !== 'stopped' &&
  membership !== undefined &&
  protocol === 'tcp' &&
  (port === gossipPort || (port === managerPort && membership.role === 'manager'));

export const simulatePorts = (world: World): SimulatedPorts => {
  /** The endpoints at which each host's agent listens, by the nonce of the preflight. */
  const listenersByAddress = new Map<string, Map<string, string[]>>();
  const findOnlineEngine = (address: string): Engine | undefined =>
    [...world.engines].find(
      (engine) => engine.address === address && engine.powered && engine.cable === 'in',
    );

  const sendProbe = (source: string, nonce: string, probe: Probe): ProbeOutcome['outcome'] => {
    const target = findOnlineEngine(probe.address);
    if (!target || !findOnlineEngine(source)) return 'SILENT';
    if (listenersByAddress.get(probe.address)?.get(nonce)?.includes(toKey(probe))) return 'ANSWERED';
    return isEngineListening(target, probe) ? 'CONNECTED' : 'REFUSED';
  };

  return {
    createProbeListener: (address) => {
      const listeners = new Map<string, string[]>();
      listenersByAddress.set(address, listeners);
      return {
        answer: async ({ nonce, points, seconds }) => {
          listeners.delete(nonce);
          if (seconds <= 0) return [];
          listeners.set(nonce, points.filter((point) => point.address === address).map(toKey));
          return points.map((point) =>
            point.address === address
              ? { ...point, state: 'LISTENING', detail: null }
              : { ...point, state: 'NOT_LOCAL', detail: 'EADDRNOTAVAIL' },
          );
        },
        close: async () => listeners.clear(),
      };
    },
    createProbeSender:
      (address) =>
      async ({ nonce, probes }) =>
        probes.map((probe) => ({ outcome: sendProbe(address, nonce, probe), detail: null })),
  };
};
