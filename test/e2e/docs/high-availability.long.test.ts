// Runs the commands of docs/server/high-availability.md on two machines. It starts from one self-signed
// server on SQLite, with hosts added by the install command, and then kills the active server.
// The first server also runs the examples of other pages that need an installed server.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { createProcessPrefix } from '../../../lab/engines/lab.ts';
import type { LabHost } from '../../../lab/host.ts';
import { startMachines } from '../../../lab/machines.ts';
import { startPostgres } from '../../../lab/postgres.ts';
import { createAgentEnv, reservePort } from '../../../lab/processes.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { listNodes } from '../../support/docker.ts';
import { type ManualShell, withReplacements } from '../../support/manual-shell.ts';
import { skepFile } from '../../support/skep.ts';
import { until } from '../../support/until.ts';

const program = fileURLToPath(new URL('../../../dist/server.cjs', import.meta.url));

/** Machines are folders; each has a service manager of a few lines. */
const functions = (dir: string): string => `
  set -e
  skep-server() { if [ "$1" = install ]; then systemctl start; else '${process.execPath}' '${program}' "$@"; fi; }
  skep() { '${process.execPath}' '${skepFile}' "$@"; }
  systemctl() {
    case "$1" in
      stop) kill "$(cat $at/pid)"; tail --pid="$(cat $at/pid)" -f /dev/null ;;
      *) (
        unset SKEP_DATABASE; set -a; . $at/server.env; . $at/listen
        SKEP_DATA_DIR=$at/data nohup '${process.execPath}' '${program}' > $at/log 2>&1 < /dev/null &
        echo $! > $at/pid
      ) ;;
    esac
  }
  ssh() { (at=${dir}/$1; shift; eval "\${*//-xzP/-xzP --transform s,^${dir}/first,${dir}/second,}"); }
  at=${dir}/first
`;

/** Both machines use one port, as in the instructions. */
const addresses = { first: '127.0.0.2', second: '127.0.0.3' };

it('two servers are set up, the first is killed, and skep keeps working', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const port = await reservePort();
  const localise = (text: string): string =>
    text
      .replaceAll('skep.example.org', addresses.first)
      .replaceAll('skep2.example.org', addresses.second)
      .replaceAll(':4000', `:${port}`)
      .replaceAll('/var/lib/private/skep', '$at/data')
      .replaceAll('/var/lib/private', '$at')
      .replaceAll('/var/lib/skep', '$at/data')
      .replaceAll('/etc/skep', '$at');
  const type = async (text: string): Promise<string> => {
    const env = { PATH: process.env.PATH, HOME: dir };
    const shell = spawn('bash', ['-c', `${functions(dir)}${text}`], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [shell.stdout, shell.stderr])
      stream.on('data', (part) => {
        output += part;
      });
    const code = await new Promise((resolve) => shell.once('close', resolve));
    expect(code, `${text}\n${output}`).toBe(0);
    return output;
  };
  const manualShell = withReplacements(
    {
      save: (name, text) => writeFileSync(join(dir, name), text),
      paste: async (command) => ({
        code: 0,
        output: await type(`cd ${dir}; ${command} 2>&1 <<< 'a long password'`),
      }),
    },
    {
      'skep.example.org:4000': `${addresses.first}:${port}`,
      'skep2.example.org:4000': `${addresses.second}:${port}`,
      '/var/lib/skep': join(dir, 'first/data'),
    },
  );
  for (const [name, address] of Object.entries(addresses)) {
    mkdirSync(join(dir, name, 'data'), { recursive: true });
    writeFileSync(join(dir, name, 'listen'), `SKEP_HOST=${address}\nSKEP_PORT=${port}\n`);
  }
  const [, installServer = ''] = readShellBlocks(
    'test/fixtures/systemd-steps-0.6.0.md',
    '## Server with systemd',
  );
  const settings = installServer.match(/^SKEP_.*\n/gm)?.join('') ?? '';
  expect(settings).toContain('SKEP_TLS=self-signed');
  writeFileSync(join(dir, 'first/server.env'), localise(settings));
  const postgres = await startPostgres();
  const machines = await startMachines({
    engines: { kind: 'simulated', version: '28.5' },
    count: 2,
    prefix: createProcessPrefix('ts'),
  });
  const agents = new Map<LabHost, ChildProcess>();
  const stopAgent = async (host: LabHost): Promise<void> => {
    const shell = agents.get(host);
    if (shell?.pid === undefined || shell.exitCode !== null) return;
    process.kill(-shell.pid, 'SIGKILL');
    await once(shell, 'close');
  };
  onTestFinished(async () => {
    for (const host of agents.keys()) await stopAgent(host);
    for (const name of ['first', 'second']) await type(`at=${dir}/${name}; systemctl stop || true`);
    await machines.down();
    await postgres.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const database = await postgres.createDatabase('skep');
  const get = (address: string, path: string): Promise<string> =>
    type(`curl -sk --write-out '%{http_code}' https://${address}:${port}${path} || true`);
  /** The agent stays in the foreground, so a new line first stops it, as systemd would. */
  const pasteLine = async (host: LabHost, output: string): Promise<void> => {
    await stopAgent(host);
    const {
      SKEP_AGENT_SERVER: _,
      SKEP_AGENT_ALLOW: __,
      ...simulated
    } = createAgentEnv({ dir, host, server: '' });
    const env = {
      ...simulated,
      PATH: process.env.PATH,
      SKEP_RUN: 'foreground',
      SKEP_AGENT_SETTINGS: join(dir, `${host.hostname}.env`),
      SKEP_AGENT_HOSTNAME: host.hostname,
    };
    const line = /\(curl .* sh$/m.exec(output)?.[0] ?? 'false';
    agents.set(host, spawn('sh', ['-c', line], { env, detached: true, stdio: 'ignore' }));
  };
  const untilConnected = (count: number): Promise<unknown> =>
    until(
      async () => (await type('skep host ls')).match(/\bConnected\b.*28\.5/g)?.length === count,
      `${count} hosts have reported`,
    );
  const [older, newer] = machines.hosts as [LabHost, LabHost];

  // One server on SQLite, connected with the command that it prints, and a swarm of one host.
  await type('systemctl start skep-server');
  const log = await until(
    () => /^[\s\S]*"listening"/.exec(readFileSync(join(dir, 'first/log'), 'utf8'))?.[0],
    'the server on SQLite listens',
  );
  const [key] = /skep_key_\w{8}_[\w-]{43}/.exec(log) ?? [];
  const [connect] = /skep context create .*/.exec(log) ?? [];
  expect(await type(`echo ${key} | ${connect}`)).toBe('main\n');
  await checkConsoleExamples('docs/server/tls.md', manualShell);
  await checkConsoleExamples('docs/server/monitoring.md', manualShell, {
    section: '## Monitor the Skep server',
  });
  await pasteLine(older, await type('skep host add'));
  await untilConnected(1);
  await type(`skep swarm init --advertise-addr ${older.address}`);

  const [setUp = '', , addAddresses = ''] = readShellBlocks(
    'docs/server/high-availability.md',
    '## Set up two servers',
  );
  expect(setUp.trim().split('\n').length).toBeLessThanOrEqual(6);
  // Each command gets a new shell, so it repeats the page's `export`.
  const exports = findCommands(setUp, 'export ')
    .join('\n')
    .replace(/postgres:\/\/\S+/, database);
  const setUpShell: ManualShell = {
    ...manualShell,
    paste: (command) => manualShell.paste(`${exports}\n{ ${localise(command)}; }`),
  };
  const waitForReadiness = (address: string, text: string): Promise<boolean> =>
    until(async () => (await get(address, '/readyz')).includes(text), `${address} responds with ${text}`);
  await checkConsoleExamples('docs/server/high-availability.md', setUpShell, {
    varying: [/\d+ rows|record \d+/],
    before: {
      tar: () => waitForReadiness(addresses.first, '\n200'),
      curl: () => waitForReadiness(addresses.second, 'the active server is'),
    },
  });
  expect(await get(addresses.second, '/readyz')).toMatch(/\n503$/);
  expect(await get(addresses.second, '/healthz')).toBe('ok\n200');
  expect(await get(addresses.second, '/nodes')).toBe('307');
  const line = await type(localise(addAddresses));
  const standbyLine = /\(curl .* sh$/m.exec(line)?.[0].replace(addresses.first, addresses.second);
  expect(await type(`${standbyLine} || echo "exit $?"`)).toBe(
    `skep: Nothing was installed, because this server is on standby. The active server is https://${addresses.first}:${port}. Print a new install command with 'skep host add' and run that.\nexit 1\n`,
  );
  await pasteLine(older, line);
  await pasteLine(newer, line);
  await untilConnected(2);
  const cursor = await type(
    `curl -sk -H 'Authorization: Bearer ${key}' -H 'Content-Type: application/json' -d '{"query":"{eventCursor}"}' https://${addresses.first}:${port}/graphql`,
  );

  await type('kill -9 "$(cat $at/pid)"');
  // The very next command needs the second server, the manager's agent and that of the new host.
  expect(await type(`skep swarm join --host ${newer.hostname}`)).toContain('joined a swarm');
  expect(await listNodes(older)).toHaveLength(2);
  expect(await type('skep audit verify')).toContain('The audit log is complete and unchanged');
  // A cursor of the first server is still valid, and WebSockets reach the second one too.
  const { eventCursor } = JSON.parse(cursor).data;
  expect(await type(`skep watch nodes --count 1 --after ${eventCursor}`)).toContain('To continue from here');
});
