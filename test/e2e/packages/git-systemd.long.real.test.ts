// Fetches over SSH from the server's unit, on a minimal Debian, where a dynamic user has no account.
import { execFileSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { type BootedMachine, bootMachine } from '../../support/booted-machine.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createCluster, waitForFetch } from '../../support/git/installed-server.ts';
import { hasSshServer, startSshGitServer } from '../../support/git/ssh-server.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';
import { prepareMinimalDebian } from '../../support/minimal-debian.ts';
import { until } from '../../support/until.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

const pack = fileURLToPath(new URL('../../../scripts/pack.mjs', import.meta.url));
const [, startServer = '', readJournal = ''] = readShellBlocks(
  'test/fixtures/systemd-steps-0.6.0.md',
  '## Server with systemd',
);
const packageFolder = '/usr/local/lib/node_modules/skep-server';
const unit = '/etc/systemd/system/skep-server.service';
/** The units up to 0.3.0 lack these settings. */
const useEarlierUnit = `sed -i -E '/^(ExecStartPre|BindReadOnlyPaths)=/d' ${unit}`;
const useShippedUnit = `cp ${packageFolder}/skep-server.service ${unit}`;

describe.skipIf(findRealEngineBlocker() !== null || !hasSshServer)('git over SSH on a minimal Debian', () => {
  let lab: Lab;
  let machine: BootedMachine;
  let server: LabServerClient;
  let ssh: Awaited<ReturnType<typeof startSshGitServer>>;
  let origin: Awaited<ReturnType<typeof ssh.createRepository>>;

  const restart = async (changeUnit: string): Promise<void> => {
    await machine.type(`${changeUnit}\nsystemctl daemon-reload\nsystemctl restart skep-server`);
    await server.waitUntilReady();
  };
  const add = (name: string, input: object = {}) =>
    server.perform('addRepository', { name, url: origin.url, hostKeys: ssh.listHostKeys(), ...input });
  const fetchNewCommit = async (): Promise<void> => {
    const id = await origin.commit({});
    await server.perform('updateRepository', { repository: 'infra' });
    await waitForFetch(server, 'infra', id);
  };

  beforeAll(async () => {
    const root = await prepareMinimalDebian();
    const prefix = createProcessPrefix('gs');
    lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.87.0' });
    const host = await lab.addHost({ version: '20.10' });
    machine = await bootMachine(host, { group: `skep-${prefix}/booted`, mounts: [`${root}/var/lib`], root });
    execFileSync(process.execPath, [pack, '--to', join(machine.folder, 'npm')], { stdio: 'pipe' });
    copyFileSync(process.execPath, join(machine.folder, 'node'));
    // The machine has neither npm nor curl. It boots with an empty /var/lib, and apt needs its database.
    await machine.type(`
      cp -a '${root}/var/lib/.' /var/lib
      apt-get update && apt-get install --yes git openssh-client
      install node /usr/local/bin/node
      mkdir -p ${packageFolder}
      tar -xzf npm/skep-server-*.tgz -C ${packageFolder} --strip-components 1
      ln -s ${packageFolder}/server.cjs /usr/local/bin/skep-server`);
    await machine.type(
      startServer
        .replace('$(npm root --global)/skep-server', packageFolder)
        .replace('systemctl daemon-reload', `${useEarlierUnit}\n$&`)
        .replace(/^until curl .*/m, ''),
    );
    const key = await until(
      async () => findFirstAdminKey(await machine.type(readJournal)),
      'the server starts',
      60_000,
    );
    server = await connectToLabServer(lab, host, key);
    await server.waitUntilReady();
    await createCluster(server, host);
    ssh = await startSshGitServer({ netns: host.netns });
    origin = await ssh.createRepository('infra');
    await origin.commit({ file: '1' });
  }, 600_000);
  afterAll(async () => {
    await server?.close();
    await ssh?.close();
    await lab?.down();
    machine?.remove();
  });

  it('fails under the unit of earlier releases, and says why', async () => {
    expect(await machine.type('getent passwd skep || echo none')).toBe('none\n');
    expect((await add('infra')).failure).toMatchObject({
      message: 'infra was not saved: ssh finds no account for the user id of the Skep server',
      hint: expect.stringContaining('libnss-systemd'),
    });
    ssh.authorize((await add('infra', { skipCheck: true })).payload.repository.deployKey);
    await waitForFetch(server, 'infra', 'ACCOUNT_MISSING');
  });

  it('works under the shipped unit, with the data from before and no account on the machine', async () => {
    await restart(useShippedUnit);
    await fetchNewCommit();
    expect(await machine.type('readlink /var/lib/skep; getent passwd skep || echo none')).toBe(
      'private/skep\nnone\n',
    );
    expect((await server.graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });
  });

  it('still works after a crash and a reload', async () => {
    await machine.type(`
      pid=$(systemctl show --property MainPID --value skep-server)
      systemctl kill --signal KILL skep-server
      while [ -e /proc/$pid ]; do sleep 0.1; done`);
    await server.waitUntilReady();
    await machine.type('systemctl reload skep-server');
    await until(
      async () => (await machine.type(readJournal)).includes('the certificate was'),
      'it has reloaded',
    );
    await fetchNewCommit();
  });

  it('works under both units after the next step of the problem', async () => {
    await restart(useEarlierUnit);
    const { nextStep } = await waitForProblem(server, 'FETCH_OVERDUE');
    await machine.type(`${nextStep.command} --yes`);
    await fetchNewCommit();
    await restart(useShippedUnit);
    await fetchNewCommit();
    expect(await machine.type('ls /run/skep')).not.toContain('passwd');
  });
});
