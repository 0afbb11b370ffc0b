// The tests that pins, moves, outages, health, install commands that join and removed hosts are complete after an
// upgrade.
import { createPrivateKey } from 'node:crypto';
import { expect, it } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import type { ServerProcess } from '../../../lab/processes.ts';
import { exportPublicKey } from '../../../shared/signature.ts';
import type { DataScenarioResult } from '../../fixtures/play-data.ts';
import { joinSettings } from '../../fixtures/play-machines.ts';
import { connectFakeAgent, createAgentKey, enrolFakeAgent } from '../../support/fake-agent.ts';
import { waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { readRecordedField, readReleaseInfo } from '../../support/releases.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

const readService = async (graphql: GraphQLRequester, name: string): Promise<Record<string, any>> => {
  const { service } = await graphql(
    `query($name: ID!) { service(id: $name, allowStale: true) {
      pin { isInEffect hosts { hostId } } data { source hostname movedTo }
    } }`,
    { name },
  );
  return service;
};

/** Declares the tests in the current suite, if the release had these features. They add hosts. */
export const testReleaseMachines = (name: string, getServer: () => ServerProcess): void => {
  const { adminKey, cluster, data, downNode, endedAt, machines } = readReleaseInfo(name);
  if (!data || !machines) return;
  const graphql = createRequester(() => getServer().url, adminKey);
  const { source, target, pinnedService, automaticallyPinnedService, finishedMove, openMove } = data;
  const { outage, installCommand, removedHost } = machines;

  const readInstallCommand = async (): Promise<unknown> => {
    const { enrolments } = await graphql(`{ enrolments {
      id state hostsLeft join { cluster { id } availability labels { key value } ephemeralMinutes }
    } }`);
    return enrolments.find(({ id }: { id: string }) => id === installCommand.id);
  };
  const expectJoiningHost = async (id: string | null): Promise<void> => {
    const { host } = await graphql('query($id: ID!) { host(id: $id) { isEphemeral autoJoin { state } } }', {
      id,
    });
    expect(host).toEqual({ isEphemeral: true, autoJoin: { state: 'WAITING' } });
  };

  it('keeps each pin, and knows where the data is', async () => {
    for (const [service, { hostId, hostname }] of [
      [pinnedService, source],
      [finishedMove.service, target],
    ] as const)
      expect(await readService(graphql, service)).toEqual({
        pin: { isInEffect: true, hosts: [{ hostId }] },
        data: [{ source: `${service}_data`, hostname, movedTo: null }],
      });
  });

  if (automaticallyPinnedService)
    it('keeps an automatic pin', async () => {
      const query = `{ service(id: "${automaticallyPinnedService}", allowStale: true) {
        pin { isAutomatic isInEffect hosts { hostId } }
      } }`;
      expect((await graphql(query)).service.pin).toEqual({
        isAutomatic: true,
        isInEffect: true,
        hosts: [{ hostId: source.hostId }],
      });
    });

  it('knows the stale copy that the finished move left', async () => {
    const { targets } = await createPerform(getServer().url, adminKey)('removeStaleVolume', {
      cluster,
      volume: `${finishedMove.service}_data`,
      dryRun: true,
    });
    expect(targets).toContainEqual(expect.objectContaining({ id: source.hostId }));
  });

  it('has the plans of a finished and an open move', async () => {
    for (const [{ id, service }, state] of [
      [finishedMove, 'SUCCEEDED'],
      [openMove, 'RUNNING'],
    ] as const) {
      const { operation } = await graphql(
        `query($id: ID!) { operation(id: $id) {
          state move { services source { hostId hostname } target { hostId hostname } volumes { name } }
        } }`,
        { id },
      );
      const move = { services: [service], source, target, volumes: [{ name: `${service}_data` }] };
      expect(operation).toEqual({ state, move });
    }
  });

  it('has the outage', async () => {
    const { outages } = await graphql(
      'query($filter: OutageFilter) { outages(filter: $filter) { edges { node { id machineName cause endReason } } } }',
      { filter: { machines: [outage.hostId] } },
    );
    expect(outages.edges).toEqual([
      { node: { id: outage.id, machineName: outage.hostname, cause: 'ENGINE_DOWN', endReason: 'RECOVERED' } },
    ]);
  });

  if (downNode)
    it('keeps the health of a node that is down, and its start', async () => {
      const { nodes } = await graphql('{ nodes { edges { node { id health { state cause since } } } } }');
      expect(nodes.edges).toContainEqual({ node: downNode });
    });

  it('has the gaps that had ended', async () => {
    const listEnded = ({ edges }: any): unknown[] =>
      edges.filter(({ node }: any) => node.endedAt !== null && node.endedAt < endedAt);
    const { observationGaps } = await graphql(
      '{ observationGaps { edges { node { id clusterId cause startedAt endedAt recoveredSince } } } }',
    );
    expect(listEnded(observationGaps)).not.toEqual([]);
    expect(listEnded(readRecordedField(name, 'observationGaps'))).toMatchObject(listEnded(observationGaps));
  });

  it('enrols a host with an install command that still has its settings', async () => {
    const expected = {
      id: installCommand.id,
      state: 'OPEN',
      join: { cluster: { id: cluster }, ...joinSettings },
    };
    expect(await readInstallCommand()).toEqual({ ...expected, hostsLeft: 2 });
    const { host } = await enrolFakeAgent(getServer().agentUrl, createAgentKey(), installCommand.secret, {
      hostname: 'spot',
      engineId: 'engine-of-spot',
    });
    await expectJoiningHost(host);
    expect(await readInstallCommand()).toEqual({ ...expected, hostsLeft: 1 });
  });

  it('lets a removed ephemeral host return', async () => {
    const { id, name: hostName, engineId } = removedHost;
    const query = '{ removedHosts { hostId name enrolmentId hasLeft } }';
    expect((await graphql(query)).removedHosts).toEqual([
      { hostId: id, name: hostName, enrolmentId: installCommand.id, hasLeft: false },
    ]);
    const privateKey = createPrivateKey({
      key: Buffer.from(removedHost.privateKey, 'base64url'),
      type: 'pkcs8',
      format: 'der',
    });
    const key = { host: id, privateKey, publicKey: exportPublicKey(privateKey) };
    const agent = await connectFakeAgent(getServer().agentUrl, key);
    await agent.attach({ engineId }).finally(() => agent.socket.terminate());
    await expectJoiningHost(id);
    expect((await graphql(query)).removedHosts).toEqual([]);
  });
};

/** No agent connects, so the move can neither continue nor start the service again. */
export const expectMoveToFail = async (
  graphql: GraphQLRequester,
  { openMove: { id, service }, source }: DataScenarioResult,
): Promise<void> => {
  expect(await waitForOperation(graphql, id)).toMatchObject({
    state: 'FAILED',
    failure: { message: expect.stringContaining(`${service} stays on ${source.hostname} with its data`) },
    warnings: expect.arrayContaining([expect.objectContaining({ code: 'MOVE_UNFINISHED' })]),
  });
  expect(await readService(graphql, service)).toEqual({
    pin: null,
    data: [{ source: `${service}_data`, hostname: source.hostname, movedTo: null }],
  });
  await waitForProblem({ graphql }, 'MOVE_UNFINISHED', ({ what }) => what.includes(service));
};
