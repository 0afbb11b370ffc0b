// Installs the programs outside the checkout as users do: from the packed packages as in the README, and
// from a git URL. Each installation adds real hosts, forms a swarm and drains a node.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { installNode, installNpm } from '../../../scripts/install-node.mjs';
import { at } from '../../support/at.ts';
import { installCurl, pasteOnHost, resetToBareHost } from '../../support/bare-hosts.ts';
import { findCommands, readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import { repetitions } from '../../support/repetitions.ts';
import { until } from '../../support/until.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../../..', import.meta.url));

const readme = readShellBlocks('README.md', '## Install it').join('');
const [installPackages = ''] = findCommands(readme, 'npm install');
const [startServer = ''] = findCommands(readme, 'SKEP_HOST=');
const [installFromGit = ''] =
  /npm install [^`]* git\+https:\/\/…/.exec(readFileSync(join(root, 'docs/start/install.md'), 'utf8')) ?? [];
const [copyPackagedUnit = '', copyGitUnit = ''] = [
  '## Server with systemd',
  '## Install from the git URL',
].flatMap((heading) =>
  findCommands(readShellBlocks('test/fixtures/systemd-steps-0.6.0.md', heading).join(''), 'cp '),
);

/** Commits the working tree to a new repository, so that uncommitted changes are tested too. @returns its URL */
const publishRepository = async (folder: string): Promise<string> => {
  const repository = join(folder, 'skep.git');
  await run('git', ['init', '--bare', '--template=', repository]);
  // In .gitignore the name matches only a folder, but it can be a link.
  writeFileSync(join(folder, 'exclude'), '/node_modules\n');
  const settings = [
    'user.name=Test',
    'user.email=test@example.org',
    'commit.gpgSign=false',
    `core.excludesFile=${join(folder, 'exclude')}`,
  ].flatMap((setting) => ['-c', setting]);
  const git = [...settings, '--git-dir', repository, '--work-tree', root];
  await run('git', [...git, 'add', '--all'], { cwd: root });
  await run('git', [...git, 'commit', '--quiet', '--message', 'Snapshot'], { cwd: root });
  return pathToFileURL(repository).href;
};

/** Each prepares its source in a folder, and returns the commands that install the programs and the unit. */
const sources = {
  'a git URL': async (folder: string) =>
    `${installFromGit.replace('https://…', await publishRepository(folder))}\n${copyGitUnit}`,
  'the packed packages': async (folder: string) =>
    `(cd '${root}' && npm run pack -- --to '${folder}/dist/npm')\n${installPackages}\n${copyPackagedUnit}`,
};
const installations = repetitions([{ npm: '12', node: '26' }], [{ npm: '11', node: '26' }]).flatMap(
  (versions) => Object.entries(sources).map(([source, prepare]) => ({ ...versions, source, prepare })),
);

describe.skipIf(findRealEngineBlocker() !== null)('installed programs, on real engines 20.10', () => {
  let lab: Lab;
  let hosts: LabHost[];

  beforeAll(async () => {
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('in'), subnet: '10.82.0' });
    hosts = await Promise.all([0, 1].map(() => lab.addHost({ version: '20.10' })));
    hosts.sort((a, b) => a.index - b.index);
    await Promise.all([installCurl(hosts), ...hosts.map((host) => host.importImage())]);
  }, 300_000);
  afterAll(() => lab?.down());

  it.each(installations)(
    '$source with npm $npm: a swarm is formed and a node drained',
    { timeout: 1_800_000 },
    async ({ npm, node, prepare }) => {
      const [manager, worker] = [at(hosts, 0), at(hosts, 1)];
      const folder = realpathSync(mkdtempSync(join(tmpdir(), 'skep-installed-')));
      let server: ChildProcess | undefined;
      onTestFinished(async () => {
        if (server?.kill('SIGKILL')) await once(server, 'exit');
        rmSync(folder, { recursive: true, force: true });
        await Promise.all(hosts.map(resetToBareHost));
      });

      const prefix = join(folder, 'prefix');
      mkdirSync(join(prefix, 'bin'), { recursive: true });
      symlinkSync(installNode(node), join(prefix, 'bin/node'));
      symlinkSync(installNpm(npm), join(prefix, 'bin/npm'));
      const PATH = `${prefix}/bin:${process.env.PATH}`;
      const install = (await prepare(folder)).replace('/etc/systemd/system/', '.');
      const { stdout } = await run('bash', ['-e', '-c', `npm --version\n${install}`], {
        cwd: folder,
        env: { ...process.env, PATH, npm_config_prefix: prefix },
      });
      expect(stdout.split('.')[0]).toBe(npm);
      expect(readFileSync(join(folder, 'skep-server.service'), 'utf8')).toContain('Description=Skep server');
      // npm reports success also when it has left only a link to its temporary clone.
      expect(lstatSync(join(prefix, 'lib/node_modules/skep')).isDirectory()).toBe(true);

      const options = { cwd: folder, env: { PATH, HOME: folder } };
      const onManager = [`--net=${manager.netns}`, 'bash', '-c'];
      let log = '';
      server = spawn('nsenter', [...onManager, `exec env ${startServer}`], options);
      for (const stream of [server.stdout, server.stderr])
        stream?.setEncoding('utf8').on('data', (text: string) => {
          log += text;
        });
      await until(
        () => log.includes('"msg":"listening"') || server?.exitCode !== null,
        'the server has started',
      );
      expect(server.exitCode, log).toBeNull();
      const env = {
        ...options.env,
        SKEP_SERVER: `https://${manager.address}:4000`,
        SKEP_KEY: findFirstAdminKey(log),
        NODE_EXTRA_CA_CERTS: join(folder, 'data/tls-certificate.pem'),
      };
      const type = async (command: string): Promise<string> =>
        (await run('nsenter', [...onManager, command], { ...options, env })).stdout.trim();
      expect(await type('curl -fsS --cacert "$NODE_EXTRA_CA_CERTS" "$SKEP_SERVER"')).toContain(
        '<title>Skep</title>',
      );

      await Promise.all([
        pasteOnHost(manager, await type('skep host add one')),
        pasteOnHost(worker, await type('skep host add two')),
      ]);
      await type(`skep swarm init --host one --advertise-addr ${manager.address}`);
      await type('skep swarm join --host two');
      await type('skep service create --name idle --replicas 2 --stop-grace-period 1s bb:1 sleep 1000');
      const countTasks = async (host: LabHost): Promise<number> =>
        Number(
          await runScriptOn(
            host,
            'docker ps --quiet --filter label=com.docker.swarm.service.name=idle | wc -l',
          ),
        );
      expect(await countTasks(worker)).toBe(1);

      await type(`skep drain ${worker.hostname} --reason 'new disks'`);
      expect(
        await runScriptOn(
          manager,
          `docker node inspect --format '{{.Spec.Availability}}' ${worker.hostname}`,
        ),
      ).toBe('drain\n');
      expect(await countTasks(worker)).toBe(0);
      await until(async () => (await countTasks(manager)) === 2, 'the task has moved');
    },
  );
});
