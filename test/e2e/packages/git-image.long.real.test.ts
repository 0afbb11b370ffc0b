// Runs git in the server's image, built on a minimal Debian with the packages that the Dockerfile installs.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { docker } from '../../support/docker.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { createCluster, waitForFetch } from '../../support/git/installed-server.ts';
import { hasSshServer, startSshGitServer } from '../../support/git/ssh-server.ts';
import { createImageBuildContext, type ImageBuildContext } from '../../support/images.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';
import { prepareMinimalDebian } from '../../support/minimal-debian.ts';
import { until } from '../../support/until.ts';

const [startServer = ''] = readShellBlocks('docs/start/install.md', '## Server in a container');
/** Prints the name and the state of each process of the container, except itself. */
const listProcessesScript = `for stat in /proc/[0-9]*/stat; do
  read -r pid name state rest < $stat && [ $pid != $$ ] && echo $name $state
done; true`;

describe.skipIf(findRealEngineBlocker() !== null || !hasSshServer)('git in the image of the server', () => {
  let lab: Lab;
  let host: LabHost;
  let images: ImageBuildContext;
  let server: LabServerClient;

  beforeAll(async () => {
    images = createImageBuildContext(await prepareMinimalDebian());
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('gi'), subnet: '10.88.0' });
    host = await lab.addHost({ version: '20.10' });
    const output = await runScriptOn(
      host,
      startServer.replace('10.0.0.1', host.address),
      await images.copyTo(host),
    );
    server = await connectToLabServer(lab, host, findFirstAdminKey(output));
    await createCluster(server, host);
  }, 600_000);
  afterAll(async () => {
    await server?.close();
    await lab?.down();
    images?.remove();
  });

  const listProcesses = async (): Promise<string[]> =>
    (await docker(host, 'exec', 'skep', 'sh', '-c', listProcessesScript)).trim().split('\n');

  it('leaves no process behind after 100 failed fetches', async () => {
    const [http, ssh] = await Promise.all([
      startGitServer({ netns: host.netns }),
      startSshGitServer({ netns: host.netns }),
    ]);
    onTestFinished(http.close);
    onTestFinished(ssh.close);
    const origins = {
      expired: await http.createRepository('expired'),
      gateway: await http.createRepository('gateway'),
      branch: await http.createRepository('branch'),
      key: await ssh.createRepository('key'),
    };
    for (const [name, origin] of Object.entries(origins)) {
      const id = await origin.commit({ file: '1' });
      const access = name === 'key' ? { hostKeys: ssh.listHostKeys() } : { password: 'token' };
      const input = { name, url: origin.url, branch: 'main', intervalSeconds: 86_400, ...access };
      const { deployKey } = (await server.perform('addRepository', input)).payload.repository;
      if (deployKey) ssh.authorize(deployKey);
      await server.perform('updateRepository', { repository: name });
      await waitForFetch(server, name, id);
    }
    origins.expired.intercept((_, response) =>
      Boolean(response.writeHead(401, { 'www-authenticate': 'Basic' }).end()),
    );
    origins.gateway.intercept((_, response) => Boolean(response.writeHead(502).end()));
    await origins.branch.removeBranch('main');
    ssh.authorize('');

    for (let round = 0; round < 25; round += 1)
      for (const repository of Object.keys(origins))
        expect((await server.perform('syncRepository', { repository })).failure?.code).toBe('FETCH_FAILED');
    await until(async () => {
      // The health check runs for a moment, every ten seconds.
      const processes = await listProcesses();
      if (processes.length > 2 || processes.some((line) => line.endsWith(' Z')))
        throw new Error(`${processes.length} processes: ${[...new Set(processes)]}`);
      return processes.length > 0;
    }, 'only the init and the server are left');
  }, 300_000);

  it('passes signals and arguments to the server', async () => {
    await docker(host, 'stop', '--time', '60', 'skep');
    expect(await docker(host, 'inspect', '--format', '{{.State.ExitCode}}', 'skep')).toBe('0\n');
    expect(await docker(host, 'run', '--rm', '--init', 'skep-server', 'version')).toMatch(
      /^\d+\.\d+\.\d+\S*\n$/,
    );
  });
});
