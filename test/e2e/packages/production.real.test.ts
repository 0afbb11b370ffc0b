// Follows docs/start/production.md on two machines that systemd has booted, with a swarm that docker has created.
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { createLab, createProcessPrefix, getLabFolder } from '../../../lab/engines/lab.ts';
import { forwardIntoNetns, listenInNetns } from '../../../lab/engines/netns-sockets.ts';
import { at } from '../../support/at.ts';
import { getSystemdSkipReason } from '../../support/booted-machine.ts';
import { browserSkipReason, openBrowser, openBrowserSession } from '../../support/browser.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { bootDockerMachine, npmEnv, packInto } from '../../support/installed-server.ts';
import { until } from '../../support/until.ts';

const password = 'seven quiet lanterns';

it.skipIf(getSystemdSkipReason() !== null || browserSkipReason !== null)(
  'ten commands lead to an owner, a protected swarm, a notification and a backup elsewhere',
  { timeout: 600_000 },
  async () => {
    const prefix = createProcessPrefix('pr');
    const lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.78.0' });
    const machines = [];
    onTestFinished(async () => {
      await lab.down();
      for (const machine of machines) machine.remove();
    });
    const hosts = await Promise.all([0, 1].map(() => lab.addHost({ version: '20.10' })));
    const [manager, worker] = [at(hosts, 0), at(hosts, 1)];
    for (const host of hosts)
      machines.push(await bootDockerMachine(host, `skep-${prefix}/booted-${host.index}`, manager.address));
    const [server, other] = [at(machines, 0), at(machines, 1)];
    const docker = (host, ...args) =>
      host.exec(['docker', '--host', 'unix:///run/skep/docker.sock', ...args]);
    await docker(manager, 'swarm', 'init', '--advertise-addr', manager.address);
    const token = (await docker(manager, 'swarm', 'join-token', '--quiet', 'worker')).trim();
    await docker(worker, 'swarm', 'join', '--token', token, manager.address);

    // The second machine also takes the backup, over SSH.
    const publicKey = await server.type(`
      mkdir -p -m 700 /root/.ssh
      rm -f /root/.ssh/*
      ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
      printf 'StrictHostKeyChecking accept-new\\nLogLevel ERROR\\n' > /root/.ssh/config
      echo '${worker.address} backup.example.org' >> /etc/hosts
      cat /root/.ssh/id_ed25519.pub`);
    await other.type(`
      mkdir -p -m 700 /root/.ssh /run/sshd
      echo '${publicKey.trim()}' > /root/.ssh/authorized_keys
      ssh-keygen -A
      /usr/sbin/sshd -f /dev/null`);

    const messages = [];
    const chat = createServer(async (request, response) => {
      messages.push(await text(request));
      response.end('ok');
    });
    await once(chat.listen(await listenInNetns(manager.netns, '127.0.0.1', 0)), 'listening');
    onTestFinished(() => void chat.close());
    const forward = await forwardIntoNetns(lab.netns, manager.address, 4000);
    onTestFinished(() => forward.close());
    const browser = await openBrowser([
      `--host-resolver-rules=MAP skep.example.org 127.0.0.1:${forward.port}`,
    ]);
    onTestFinished(() => browser.close());
    const { page } = await openBrowserSession(browser, { ignoreHTTPSErrors: true });

    const commands = [];
    let printed = '';
    const type = async (command, machine = server) => {
      const output = await machine.type(command, { env: { ...npmEnv, SSH_CONNECTION: 'a remote shell' } });
      printed += output;
      return output;
    };
    const findPrinted = (pattern) =>
      pattern.exec(printed)?.[0] ?? expect.fail(`${pattern} is not in ${printed}`);
    const logIn = async () => {
      const [outputFile, codeFile] = [join(server.folder, 'login.txt'), join(server.folder, 'code.txt')];
      const login = type(
        `(until [ -s code.txt ]; do sleep 0.1; done; cat code.txt) | ${findPrinted(/skep login .*/)} > login.txt 2>&1`,
      );
      const readLink = () =>
        existsSync(outputFile) && /(https:\S+)\n/.exec(readFileSync(outputFile, 'utf8'))?.[1];
      await page.goto(await until(readLink, 'skep prints a link'));
      await page.getByRole('button', { name: 'Allow', exact: true }).click();
      writeFileSync(codeFile, `${await page.getByLabel('Code').inputValue()}\n`);
      await login;
      return readFileSync(outputFile, 'utf8');
    };
    const paste = async (command) => {
      commands.push(command);
      if (command.startsWith('skep login')) return { code: 0, output: await logIn() };
      const chatUrl = `http://127.0.0.1:${(chat.address() as AddressInfo).port}/hook`;
      const input = command.includes('--url-file -') ? `echo ${chatUrl} | ` : '';
      return { code: 0, output: await type(`set -o pipefail\n${input}${command}`) };
    };

    const steps = readShellBlocks('docs/start/production.md', '## Install the server').join('');
    expect(at(readShellBlocks('README.md', '## Install it'), 0)).toBe(steps);
    const [pack, install] = steps.split('\n');
    expect(pack).toBe('npm run pack');
    commands.push(pack);
    packInto(server);
    await paste(install);
    await checkConsoleExamples(
      'docs/start/production.md',
      { paste, save: () => undefined },
      {
        before: {
          'skep login': async () => {
            await page.goto(findPrinted(/https:\S+#invitation=\S+/));
            await page.getByLabel('New password').fill(password);
            await page.getByRole('button', { name: 'Set the password' }).click();
            await page.getByRole('navigation').first().waitFor();
          },
          'skep cluster adopt': async () => {
            const installCommand = findPrinted(/\(curl .*/);
            commands.push(installCommand);
            for (const machine of machines) await type(installCommand, machine);
          },
        },
      },
    );

    expect(commands).toHaveLength(10);
    const { data } = JSON.parse(
      await type(`skep api '{ viewer { name isOwner } clusters { name protection } apiKeys { name } }'`),
    );
    expect(data).toEqual({
      viewer: { name: 'sam', isOwner: true },
      clusters: [{ name: 'production', protection: 'FULL' }],
      apiKeys: [],
    });
    expect((await type('skep host ls')).match(/Connected/g)).toHaveLength(2);
    expect(messages).toContainEqual(expect.stringContaining('Test message from Skep'));
    const countScheduledHosts = async () => {
      const manifest = await type(
        'tar -xzOf "$(ls /var/lib/skep-backups/skep-*.tar.gz | tail -n 1)" manifest.json',
      );
      return JSON.parse(manifest).records.Host;
    };
    await until(async () => (await countScheduledHosts()) === 2, 'a scheduled backup has the hosts', 60_000);
    const verified = await type(`
      ssh backup.example.org 'cat skep-*.tar.gz' > copy.tar.gz
      skep-server backup --verify copy.tar.gz
      skep-server backup --verify "$(ls /var/lib/private/skep-backups/skep-*.tar.gz | tail -n 1)"`);
    expect(verified.match(/is a valid backup/g)).toHaveLength(2);
    const { records } = JSON.parse(await type('tar -xzOf copy.tar.gz manifest.json'));
    expect(records).toMatchObject({ Host: 2, Webhook: 1 });
    // The manual's restore takes the last name as the newest backup.
    expect(await other.type('ls /root/skep-*')).toMatch(/\/skep-\d{8}T\d{6}Z\.tar\.gz\n$/);

    // A server without any key must not create one at a later start.
    await type('systemctl restart skep-server');
    await until(() => type('skep node ls'), 'the server answers', 60_000);
    const journal = await type('journalctl --sync; journalctl --output cat');
    expect(journal).toContain('"msg":"listening"');
    expect(journal).not.toMatch(/skep_(key|invitation|enr)_|#ticket=/);
  },
);
