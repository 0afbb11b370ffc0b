// An install command on a machine whose packet filter drops the swarm's ports, on real engines.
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
  installCurl,
  pasteOnHost,
  startBareServer,
} from '../../../../support/bare-hosts.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { closePort, getFirewallSkipReason } from '../../../../support/firewall.ts';
import { connectToLabServer, type LabServerClient } from '../../../../support/lab-server-client.ts';
import { until } from '../../../../support/until.ts';

const isSkipped = findRealEngineBlocker() !== null || getFirewallSkipReason() !== null;

describe.skipIf(isSkipped)(
  'an install command behind a firewall, on real engines 20.10',
  { timeout: 300_000 },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-firewall-'));
    let lab: Lab;
    let manager: LabHost;
    let worker: LabHost;
    let filtered: LabHost;
    let running: BareServer;
    let server: LabServerClient;
    let command: string;
    const openers = new Map<string, () => Promise<void>>();

    const createCommand = async (input: object): Promise<string> =>
      (
        await server.graphql(
          'mutation($input: CreateEnrolmentInput!) { createEnrolment(input: $input) { installCommand } }',
          { input },
        )
      ).createEnrolment.installCommand;
    const paste = (host: LabHost): Promise<string> =>
      pasteOnHost(host, `{ ${command}; } && echo 'exit 0' || echo "exit $?"`);
    const open = (from: LabHost, port: string): Promise<void> =>
      (openers.get(`${from.address} ${port}`) ?? expect.fail(`${port} is not closed`))();
    const findProblem = async (): Promise<Record<string, any> | undefined> =>
      (await server.graphql('{ problems { kind cause nextStep { command } } }')).problems.find(
        ({ kind }: { kind: string }) => kind === 'DATA_PATH_BLOCKED',
      );

    beforeAll(async () => {
      lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('fw'), subnet: '10.67.0' });
      const hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version: '20.10' })));
      hosts.sort((a, b) => a.index - b.index);
      [manager, worker, filtered] = [at(hosts, 0), at(hosts, 1), at(hosts, 2)];
      await installCurl(hosts);
      const { netns, address } = manager;
      running = await startBareServer({ netns, address, dataDir: join(folder, 'data') });
      server = await connectToLabServer(lab, manager, running.key);
      await pasteOnHost(manager, await createCommand({}));
      const host = await server.waitForHost(manager.hostname);
      await server.perform('initCluster', { host, name: 'test', advertiseAddr: address });
      command = await createCommand({ join: { cluster: 'test' } });
      for (const { address: from } of [manager, worker])
        for (const [port, protocol] of [
          [7_946, 'tcp'],
          [7_946, 'udp'],
          [4_789, 'udp'],
        ] as const)
          openers.set(
            `${from} ${port}/${protocol}`,
            await closePort(filtered, { from, port, protocol, target: 'DROP' }),
          );
    }, 300_000);
    afterAll(async () => {
      await server?.close();
      await running?.stop();
      await lab?.down();
      rmSync(folder, { recursive: true, force: true });
    });

    it('warns of nothing on a machine without one', async () => {
      const output = await paste(worker);
      expect(output).toMatch(/This host has joined its cluster.\nexit 0\n$/);
      expect(output).not.toContain('Skep found');
      expect(await findProblem()).toBeUndefined();
    });

    it('names all blocked ports at once, for every node', async () => {
      const output = await paste(filtered);
      expect(output).toMatch(/exit 1\n$/);
      expect(output).toContain(
        `open 7946/tcp, 7946/udp and 4789/udp on host ${filtered.hostname} for ${manager.address} and every other node`,
      );
    });

    it('joins with a warning and a problem if only the data path stays blocked', async () => {
      for (const from of [manager, worker])
        for (const port of ['7946/tcp', '7946/udp']) await open(from, port);
      await until(
        async () =>
          (await createEngineApi(manager).nodes())[filtered.hostname]?.Spec.Availability === 'active',
        'Skep tries again',
        120_000,
      );
      expect(await paste(filtered)).toMatch(
        /Warning: .*4789\/udp .* overlay networks lose the traffic.*every other node.*\nskep: This host has joined its cluster.\nexit 0\n$/,
      );
      const { nextStep } = await until(findProblem, 'the problem is listed');
      expect(nextStep.command).toBe(`skep preflight --cluster test ${filtered.hostname}`);
    });

    it('keeps the problem until the port is open for every node', async () => {
      const preflight = () =>
        server.perform('preflight', { cluster: 'test', hosts: [{ host: filtered.hostname }] });
      await open(manager, '4789/udp');
      await until(async () => {
        await preflight();
        const cause = (await findProblem())?.cause;
        expect(cause).toContain(worker.hostname);
        expect(cause).not.toContain(manager.hostname);
        return true;
      }, 'only the path from the worker is blocked');
      await open(worker, '4789/udp');
      await preflight();
      await until(async () => !(await findProblem()), 'the problem has ended');
    });
  },
);
