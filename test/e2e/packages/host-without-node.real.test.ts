// Runs the install command as a user with sudo on a machine with systemd and without Node. SKEP_BOOT_ROOT
// runs it on another distribution (see docs/development/testing.md).
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { type BareServer, startBareServer } from '../../support/bare-hosts.ts';
import { type BootedMachine, bootMachine, getSystemdSkipReason } from '../../support/booted-machine.ts';
import { connectToLabServer, type LabServerClient } from '../../support/lab-server-client.ts';

/*
 * The engine's socket gets an unusual path, so that the agent works only if the setting passes through sudo. Where sudo
 * is not installed, a setuid copy of env stands in for it: like sudo, it becomes root and clears the environment.
 */
const prepareMachine = String.raw`
rm -f /usr/bin/node /usr/local/bin/node /run/docker.sock
getent group docker || groupadd --system docker
chgrp docker /run/engine/docker.sock
chmod 660 /run/engine/docker.sock
useradd --create-home operator-1
if command -v sudo; then
  echo 'operator-1 ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/operator-1
else
  install -m 4755 /usr/bin/env /usr/local/bin/root-env
  printf '%s\n' '#!/bin/sh' 'exec root-env -i PATH=/usr/bin:/bin setpriv --reuid 0 "$@"' > /usr/local/bin/sudo
  chmod 755 /usr/local/bin/sudo
fi
echo "127.0.0.1 $(uname -n)" >> /etc/hosts
`;

describe.skipIf(getSystemdSkipReason() !== null)('the install command with systemd and without Node', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-no-node-'));
  let lab: Lab;
  let machine: BootedMachine;
  let running: BareServer;
  let server: LabServerClient;
  let hostAddress: string;
  let firstOutput: string;

  /** @returns what a new line printed, and its exit code. */
  const pasteLine = async (settings = ''): Promise<string> => {
    const { createEnrolment } = await server.graphql(
      'mutation { createEnrolment(input: {}) { installCommand } }',
    );
    return machine.type(
      `setpriv --reuid operator-1 --regid operator-1 --clear-groups env -i PATH=/usr/local/bin:/usr/bin:/bin ${settings} \\
        sh -c 'cd /; ${createEnrolment.installCommand}; echo "exit $?"'`,
    );
  };
  const listHosts = async (): Promise<{ id: string; status: string }[]> =>
    (await server.graphql('{ hosts { edges { node { id status engine { version } } } } }')).hosts.edges.map(
      ({ node }: { node: unknown }) => node,
    );

  beforeAll(async () => {
    const prefix = createProcessPrefix('nn');
    lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.83.0' });
    const host = await lab.addHost({ version: '20.10' });
    hostAddress = host.address;
    machine = await bootMachine(host, { group: `skep-${prefix}/booted`, mounts: [] });
    await machine.type(prepareMachine);
    running = await startBareServer({
      netns: host.netns,
      address: hostAddress,
      dataDir: join(folder, 'data'),
    });
    server = await connectToLabServer(lab, host, running.key);
    firstOutput = await pasteLine(
      `SKEP_AGENT_DOCKER_SOCKET=/run/engine/docker.sock https_proxy=http://127.0.0.1:1 no_proxy=${hostAddress}`,
    );
  }, 300_000);

  afterAll(async () => {
    await server?.close();
    await running?.stop();
    await lab?.down();
    machine?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('downloads Node, and ends when the server sees the agent connected', async ({ annotate }) => {
    const system = await machine.type(
      '. /etc/os-release; echo "$PRETTY_NAME"; systemctl --version | head -n 1; findmnt -no FSTYPE /var/lib',
    );
    await annotate(`${system}${firstOutput}`);
    expect(firstOutput).toBe(
      'skep: downloading Node.js\nskep: The agent runs on this host and is connected to the server.\nexit 0\n',
    );
    expect(await listHosts()).toMatchObject([
      { status: 'CONNECTED', engine: { version: expect.stringMatching(/^20\.10/) } },
    ]);
  });

  it('passes the proxy settings on to the agent', async () => {
    expect(await machine.type('cat /etc/skep/agent.env')).toContain(
      `HTTPS_PROXY=http://127.0.0.1:1\nNO_PROXY=${hostAddress}\n`,
    );
  });

  it('lets the agent measure a disk below /home', async () => {
    const pid = (await machine.type('systemctl show --property MainPID --value skep-agent')).trim();
    expect(await machine.type(`nsenter --target ${pid} --mount ls /home`)).toContain('operator-1');
  });

  it('reports when the unit does not run, and repairs the host once the cause is gone', async () => {
    await machine.type('echo SKEP_AGENT_LOG_LEVEL=loud >> /etc/skep/agent.env');
    expect(await pasteLine()).toMatch(
      /skep-agent: SKEP_AGENT_LOG_LEVEL.*skep: The agent does not run.*\nexit 1\n$/s,
    );
    await machine.type('sed -i /LOG_LEVEL/d /etc/skep/agent.env');
    expect(await pasteLine()).toMatch(/is connected to the server.\nexit 0\n$/);
    expect(await listHosts()).toMatchObject([{ status: 'CONNECTED' }]);
  });

  it('fails on a host that was revoked', async () => {
    const [host] = await listHosts();
    await server.graphql(`mutation { revokeHost(input: { id: "${host?.id}" }) { state } }`);
    expect(await pasteLine()).toMatch(/Not connected: the host is unknown or revoked.*\nexit 1\n$/);
  });
});
