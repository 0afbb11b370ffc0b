// POST /swarm/init with ForceNewCluster: what a swarm loses, and what prevents the loss.
import { expect, test } from 'vitest';
import { describeContract } from './describe-contract.ts';
import { getNodeId, getRemoteAddress, initSwarm, LISTEN, until } from './swarm-steps.ts';

describeContract('a new beginning', (lab) => {
  const forceNewCluster = (overrides: object = {}) =>
    lab.member(1).api.call('POST', '/swarm/init', { ...LISTEN, ForceNewCluster: true, ...overrides });
  const update = async (overrides: object): Promise<void> => {
    const { api } = lab.member(1);
    const { Spec, Version } = await api.swarm();
    const response = await api.call('POST', `/swarm/update?version=${Version.Index}`, {
      ...Spec,
      ...overrides,
    });
    expect(response).toMatchObject({ status: 200 });
  };
  const rotated = () =>
    until(async () => {
      const swarm = await lab.member(1).api.swarm();
      expect(swarm.RootRotationInProgress).toBe(false);
      return swarm;
    });

  test('renews the root certificate, unless the request passes the forced rotation count', async () => {
    await initSwarm(lab.member(1));
    const { Spec } = await lab.member(1).api.swarm();
    await update({ CAConfig: { ...Spec.CAConfig, ForceRotate: 3 } });
    const before = await rotated();

    expect((await forceNewCluster({ Spec: { CAConfig: { ForceRotate: 3 } } })).status).toBe(200);
    const same = await lab.member(1).api.swarm();
    expect(same).toMatchObject({ RootRotationInProgress: false, TLSInfo: before.TLSInfo });
    expect(same.JoinTokens).toEqual(before.JoinTokens);
    expect(same.Spec).toEqual(before.Spec);

    expect((await forceNewCluster()).status).toBe(200);
    const after = await rotated();
    expect(after.TLSInfo.TrustRoot).not.toBe(before.TLSInfo.TrustRoot);
    expect(after.JoinTokens).not.toEqual(before.JoinTokens);
    expect(after.Spec.CAConfig.ForceRotate ?? 0).toBe(0);
  });

  test('listens on the requested address, but still advertises the previous one', async () => {
    const [first, second] = [lab.member(1), lab.member(2)];
    expect((await forceNewCluster({ ListenAddr: '0.0.0.0:2378' })).status).toBe(200);
    const { ManagerStatus } = await first.api.node(await getNodeId(first));
    expect(ManagerStatus?.Addr).toBe(getRemoteAddress(first));
    const { JoinTokens } = await first.api.swarm();
    const body = { ...LISTEN, RemoteAddrs: [getRemoteAddress(first)], JoinToken: JoinTokens.Worker };
    expect(await second.api.call('POST', '/swarm/join', body)).toMatchObject({
      status: 503,
      message: expect.stringContaining('connection refused'),
    });
  });

  test('ends the swarm of an engine with autolock on, until the engine starts again', async () => {
    const { api, host } = lab.member(1);
    const id = await getNodeId(lab.member(1));
    await update({ EncryptionConfig: { AutoLockManagers: true } });
    const { UnlockKey } = JSON.parse((await api.call('GET', '/swarm/unlockkey')).text);
    // A real engine encrypts its own key in the background. A restart of its node meanwhile can hang.
    if (host.exec)
      await until(async () =>
        expect(await host.exec?.(['cat', '/var/lib/docker/swarm/certificates/swarm-node.key'])).toContain(
          'ENCRYPTED',
        ),
      );
    // A real engine may still hold the key of before: then it answers 500, and says that the password is wrong.
    const response = await forceNewCluster();
    expect([500, 503]).toContain(response.status);
    expect(response.message).toMatch(
      /^Swarm is encrypted and needs to be unlocked|decryption password incorrect/,
    );
    expect((await api.info()).Swarm).toMatchObject({ LocalNodeState: 'inactive', NodeID: '' });
    await host.stop();
    await host.start();
    await until(async () => expect((await api.info()).Swarm.LocalNodeState).toBe('locked'));
    expect((await api.call('POST', '/swarm/unlock', { UnlockKey })).status).toBe(200);
    await until(async () =>
      expect((await api.info()).Swarm).toMatchObject({ NodeID: id, ControlAvailable: true }),
    );
  });
});
