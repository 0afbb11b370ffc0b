// Three blank machines paste the same install command at once, on real engines.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { at } from '../../../../support/at.ts';
import {
  type BareServer,
  hostDataDir,
  installCurl,
  pasteOnHost,
  resetToBareHost,
  startBareServer,
} from '../../../../support/bare-hosts.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { runScriptOn } from '../../../../support/doc-commands.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { connectToLabServer, type LabServerClient } from '../../../../support/lab-server-client.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';
import { poolLabels } from './fixture.ts';

describe.skipIf(findRealEngineBlocker() !== null)('an install command on real engines 20.10', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-line-'));
  let lab: Lab;
  let manager: LabHost;
  let machines: LabHost[];
  let running: BareServer;
  let server: LabServerClient;
  let line: string;

  const createLine = async (input: object): Promise<string> =>
    (
      await server.graphql(
        'mutation($input: CreateEnrolmentInput!) { createEnrolment(input: $input) { installCommand } }',
        { input },
      )
    ).createEnrolment.installCommand;
  /** @returns the output, which ends with the exit code. */
  const paste = (host: LabHost, command = line): Promise<string> =>
    pasteOnHost(host, `{ ${command}; } && echo 'exit 0' || echo "exit $?"`);
  const expectJoined = async (host: LabHost): Promise<void> => {
    expect(await paste(host)).toMatch(/This host has joined its cluster.\nexit 0\n$/);
    expect((await createEngineApi(manager).nodes())[host.hostname]).toMatchObject({
      Spec: { Role: 'worker', Availability: 'active', Labels: { pool: 'web' } },
      Status: { State: 'ready' },
    });
  };

  beforeAll(async () => {
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('tm'), subnet: '10.67.0' });
    const hosts = await Promise.all([0, 1, 2, 3].map(() => lab.addHost({ version: '20.10' })));
    hosts.sort((a, b) => a.index - b.index);
    [manager, machines] = [at(hosts, 0), hosts.slice(1)];
    await Promise.all([installCurl(hosts), ...machines.map((host) => host.importImage())]);
    const { netns, address } = manager;
    running = await startBareServer({ netns, address, dataDir: join(folder, 'data') });
    server = await connectToLabServer(lab, manager, running.key);
    await pasteOnHost(manager, await createLine({}));
    const host = await server.waitForHost(manager.hostname);
    await server.perform('initCluster', { host, name: 'test', advertiseAddr: address });
    line = await createLine({
      hosts: 3,
      join: { cluster: 'test', labels: poolLabels, ephemeralMinutes: 10 },
    });
  }, 300_000);
  afterAll(async () => {
    await server?.close();
    await running?.stop();
    await lab?.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it('makes three machines at once labelled workers that take no task before their labels', async () => {
    const createOnWorkers = (name: string, constraint: string): Promise<string> =>
      createService(manager, {
        name,
        mode: { Global: {} },
        template: { Placement: { Constraints: ['node.role==worker', constraint] } },
      });
    // This one gets a task as soon as a worker is active without the label.
    const tooEarly = await createOnWorkers('too-early', 'node.labels.pool!=web');
    const web = await createOnWorkers('web', 'node.labels.pool==web');

    await Promise.all(machines.map(expectJoined));

    expect(await createEngineApi(manager).get('/nodes')).toHaveLength(4);
    const listOf = async (id: string) =>
      (await listTasks(manager)).filter(({ ServiceID }) => ServiceID === id);
    await until(
      async () => (await listOf(web)).filter(({ Status }) => Status.State === 'running').length === 3,
      'each new worker runs its task',
      60_000,
    );
    expect(await listOf(tooEarly)).toEqual([]);
    // Docker deletes the task of a global service whose node no longer fits, but the engine has seen its container.
    for (const host of machines) {
      const events = await runScriptOn(host, 'docker events --since 1 --until "$(($(date +%s) + 1))"');
      expect(events).toContain('com.docker.swarm.service.name=web');
      expect(events).not.toContain('too-early');
    }
  }, 300_000);

  it('waits while the line is full, and joins when a host is removed', async () => {
    const host = at(machines, 0);
    const hostId = await server.waitForHost(host.hostname);
    await resetToBareHost(host);
    expect(await paste(host, `export SKEP_WAIT_SECONDS=20; ${line}`)).toMatch(
      /because the install command is full. The agent keeps trying.*\nexit 1\n$/,
    );

    const statusFile = `${hostDataDir}/agent/connection-status`;
    await runScriptOn(host, `docker stop skep-agent; rm ${statusFile}`);
    const freeUse = async (): Promise<void> => {
      await until(() => runScriptOn(host, `grep 'is full' ${statusFile}`), 'the agent waits again', 60_000);
      await server.perform('removeNodes', { nodes: [host.hostname], force: true });
      await server.perform('revokeHost', { id: hostId });
      expect(await server.perform('forgetHost', { id: hostId })).toMatchObject({ state: 'SUCCEEDED' });
    };
    await Promise.all([expectJoined(host), freeUse()]);
  }, 300_000);

  it('fails at once on a host that has left', async () => {
    const host = at(machines, 1);
    await runScriptOn(
      host,
      `$(command -v node || echo ${hostDataDir}/agent/bin/node) ${hostDataDir}/agent/bin/agent.cjs leave --state ${hostDataDir}/agent`,
    );
    expect(await paste(host)).toMatch(/It joins again when you reboot it.\nexit 1\n$/);
  }, 200_000);

  it('says that an install command is suspended, and deletes its secret once it is revoked', async () => {
    const host = await lab.addHost({ version: '20.10' });
    await installCurl([host]);
    const command = await createLine({ name: 'restored' });
    const sql = `UPDATE "Enrolment" SET "suspendedAt" = "createdAt" WHERE "hostName" = 'restored'`;
    await queryDatabase(folder, sql);
    expect(await paste(host, `export SKEP_WAIT_SECONDS=10; ${command}`)).toMatch(
      /because this install command is suspended after a restore.* The agent keeps trying.*\nexit 1\n$/,
    );
    await server.perform('revokeEnrolment', { id: 'restored' });
    // The second run finds the id that the agent has stored.
    for (const _run of [1, 2]) {
      expect(await paste(host, command)).toMatch(/this install command was revoked.*\nexit 1\n$/);
      expect(await runScriptOn(host, `cat ${hostDataDir}/agent/enrolment`)).toBe('');
    }
  }, 200_000);
});
