// The faults of a node's address: it changes, or it appears only after Docker has started.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { until } from '../../support/until.ts';
import type { Fault, Target } from './faults.ts';

/** The engine reads the addresses of its join from this file at each start. */
const stateFile = '/var/lib/docker/swarm/docker-state.json';

const runShell = (host: LabHost, script: string): Promise<string> => host.exec(['sh', '-ec', script]);
const getOtherAddress = ({ address, index }: LabHost): string => address.replace(/\d+$/, String(150 + index));
const readNodeAddress = async (host: LabHost): Promise<string> =>
  (await host.exec(['docker', 'info', '--format', '{{.Swarm.NodeAddr}}'])).trim();

/** Has the effect of a join with --advertise-addr and --listen-addr, without making the host a new node. */
const setJoinAddresses = (host: LabHost, { advertise = '', listen = '0.0.0.0' } = {}): Promise<string> =>
  runShell(
    host,
    `sed -i -e 's/"AdvertiseAddr":"[^"]*"/"AdvertiseAddr":"${advertise && `${advertise}:2377`}"/' \\
      -e 's/"ListenAddr":"[^"]*"/"ListenAddr":"${listen}:2377"/' ${stateFile}`,
  );

/** The kernel drops the default route together with the address through which it leads. */
const changeAddresses = (host: LabHost, script: string): Promise<string> =>
  runShell(host, `route=$(ip route show default); ${script}; [ -z "$route" ] || ip route replace $route`);

const replaceAddress = (host: LabHost, address: string): Promise<string> =>
  changeAddresses(host, `ip -4 address flush dev eth0; ip address add ${address}/24 dev eth0`);

export const changedAddress: Fault = {
  isOutage: true,
  hitsDatabase: true,
  limitSeconds: 20,
  inject: ({ host }) => replaceAddress(host, getOtherAddress(host)),
  isNamedBy: ({ kind, cause }) => kind === 'ADDRESS_CHANGED' && /changed from [\d.]+ to [\d.]+/.test(cause),
  healthCauses: ['ADDRESS_CHANGED'],
  expectRepaired: async ({ host }) => expect(await readNodeAddress(host)).toBe(getOtherAddress(host)),
  // The other faults know a host by its first address.
  cleanUp: async ({ host }) => {
    await host.stop();
    await replaceAddress(host, host.address);
    await setJoinAddresses(host);
    await host.start();
  },
};

/** The restart does not help, so the second step is a new join. */
export const changedFixedAddress: Fault = {
  ...changedAddress,
  joinsAgain: true,
  inject: async (target) => {
    await setJoinAddresses(target.host, { advertise: target.host.address });
    await changedAddress.inject(target);
  },
};

/** The host reaches the manager through this address while that of its node is missing. The /24 route wins otherwise. */
const addLanAddress = async ({ host, watched }: Target): Promise<void> => {
  await runShell(host, `ip address add ${getOtherAddress(host)}/16 dev eth0`);
  await until(
    async () =>
      (await watched.run(`skep host inspect --format json ${host.hostname}`)).out.includes(
        getOtherAddress(host),
      ),
    'Skep knows both addresses',
    60_000,
    1_000,
  );
};

export const lateInterface: Fault = {
  isOutage: true,
  hitsDatabase: true,
  limitSeconds: 20,
  inject: async (target) => {
    const { host } = target;
    await addLanAddress(target);
    await host.stop();
    await setJoinAddresses(host, { advertise: host.address, listen: host.address });
    await changeAddresses(host, `ip address del ${host.address}/24 dev eth0`);
    const countBindErrors = async (): Promise<number> =>
      Number(await runShell(host, `grep -c '7946: bind: cannot assign' /var/log/dockerd.log || true`));
    const earlierErrors = await countBindErrors();
    await host.start();
    await until(
      async () =>
        (await countBindErrors()) > earlierErrors &&
        (await host.exec(['docker', 'info', '--format', '{{.Swarm.LocalNodeState}}'])).includes('active'),
      'the engine has started its node without the address',
      60_000,
      1_000,
    );
    await runShell(host, `ip address add ${host.address}/24 dev eth0`);
  },
  isNamedBy: ({ kind, cause }) => kind === 'OVERLAY_NOT_STARTED' && cause.includes('is still missing'),
  healthCauses: ['OVERLAY_NOT_STARTED'],
  expectRepaired: ({ host }) => runShell(host, 'grep -q :1F0A /proc/net/udp'),
  cleanUp: async ({ host }) => {
    await setJoinAddresses(host);
    await runShell(host, `ip address replace ${host.address}/24 dev eth0`);
    await changeAddresses(host, `ip address del ${getOtherAddress(host)}/16 dev eth0`);
    await host.start();
  },
};
