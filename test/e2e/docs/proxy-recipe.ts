// Starts a server with the settings of a new installation, moves it behind a real proxy as docs/server/tls.md says,
// and then uses every kind of client.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readLog, reservePort, startServer } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { browserSkipReason, openBrowser, openBrowserSession } from '../../support/browser.ts';
import { createCertificate } from '../../support/certificate.ts';
import { password } from '../../support/credentials.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import type { ReverseProxy } from '../../support/reverse-proxies.ts';
import { type CliRunner, createCliRunner } from '../../support/skep.ts';
import { readSnippets } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const findMatch = (text: string, pattern: RegExp): string => {
  const found = pattern.exec(text)?.[1];
  if (found === undefined) throw new Error(`${pattern} is not in: ${text}`);
  return found;
};

const installSteps = readShellBlocks('test/fixtures/systemd-steps-0.6.0.md', '## Server with systemd').join(
  '',
);
const installSettings = findMatch(installSteps, /server\.env <<'END'\n(.*?)^END$/ms);
const recipe = readFileSync(new URL('../../../docs/server/tls.md', import.meta.url), 'utf8');
const removedSettings = findMatch(recipe, /server\.env`, remove (.*?), set/).match(/SKEP_\w+/g) ?? [];
const readRecipeSettings = (name: string): string =>
  readSnippets('docs/server/tls.md').find(({ text }) => text.includes(`${name}=`))?.text ?? '';

export const describeProxyRecipe = ({ name, skipReason: proxySkipReason, start }: ReverseProxy): void => {
  const skipReason = proxySkipReason ?? browserSkipReason;
  describe.skipIf(skipReason !== null)(`behind ${name}${skipReason ? ` (${skipReason})` : ''}`, () => {
    const env: NodeJS.ProcessEnv = {};
    const agents = new Map<number, ChildProcess>();
    let system: System;
    let proxy: ChildProcess;
    let browser: Browser;
    let page: Page;
    let skep: CliRunner;
    let port: number;
    let proxyPort: number;
    let pemFile: string;

    const localize = (text: string): string =>
      text.replaceAll(/skep\.example\.org(:4000)?/g, (_, own) => `localhost:${own ? port : proxyPort}`);
    const run = async (line: string, input = ''): Promise<string> => {
      const { code, out, err } = await skep(line, { input });
      if (code !== 0) throw new Error(`skep ${line}: ${err}`);
      return out;
    };
    const getHostname = (index: number): string => at(system.machines.hosts, index).hostname;
    const getAgentFolder = (index: number): string => join(system.dir, getHostname(index));

    /** Runs a line that ends in the agent of a host, and waits until the agent is connected. */
    const runAgent = async (index: number, line: string, extraEnv: NodeJS.ProcessEnv = {}): Promise<void> => {
      const { socketPath, address } = at(system.machines.hosts, index);
      const shell = spawn('sh', ['-c', line], {
        env: {
          PATH: process.env.PATH,
          SKEP_RUN: 'foreground',
          SKEP_AGENT_STATE: getAgentFolder(index),
          SKEP_AGENT_SETTINGS: `${getAgentFolder(index)}.env`,
          SKEP_AGENT_DOCKER_SOCKET: socketPath,
          SKEP_AGENT_ADDRESSES: address,
          SKEP_AGENT_INTERFACES: 'none',
          ...extraEnv,
        },
        detached: true,
      });
      agents.set(index, shell);
      let output = '';
      for (const stream of [shell.stdout, shell.stderr])
        stream.on('data', (text) => {
          output += text;
        });
      await until(async () => {
        if (new RegExp(`${getHostname(index)} .*Connected`).test(await run('host ls'))) return true;
        throw new Error(output);
      }, 'the agent is connected');
    };
    const stopAgent = async (index: number): Promise<void> => {
      const shell = agents.get(index);
      agents.delete(index);
      if (!shell?.pid || shell.exitCode !== null) return;
      process.kill(-shell.pid, 'SIGKILL');
      await once(shell, 'close');
    };
    const addHost = async (index: number, extraEnv?: NodeJS.ProcessEnv): Promise<void> =>
      runAgent(index, findMatch(await run('host add'), /^\s*(\(curl .*)$/m), extraEnv);

    beforeAll(async () => {
      [port, proxyPort] = [await reservePort(), await reservePort()];
      system = await startSystem({
        engines: { kind: 'simulated', version: '28.5', speed: 1 },
        hosts: 2,
        enrolledHosts: 0,
        env: Object.assign(env, parseEnv(localize(installSettings))),
        launch: (options) => startServer({ ...options, port }),
      });
      pemFile = join(system.dir, 'proxy.pem');
      writeFileSync(pemFile, await createCertificate(1, 30, ['localhost']));
      writeFileSync(join(system.dir, 'admin.key'), system.server.adminKey, { mode: 0o600 });
      skep = createCliRunner(system.dir, { NODE_EXTRA_CA_CERTS: pemFile });
      const connect = localize(findMatch(installSteps, /^skep (context create .*--key-file .*)$/m));
      await run(connect.replace('/var/lib/skep', '../data').replace('admin.key', '../admin.key'));
      await addHost(0);
      await run(
        `swarm init --host ${getHostname(0)} --advertise-addr ${at(system.machines.hosts, 0).address}`,
      );
      await run('account create alice --role admin --password-file -', password);

      await system.server.stop();
      for (const setting of removedSettings) delete env[setting];
      Object.assign(env, parseEnv(localize(readRecipeSettings('SKEP_BEHIND_PROXY'))));
      await system.server.start();
      proxy = await start(system.dir, { port: proxyPort, pemFile, upstream: `127.0.0.1:${port}` });
      await run(localize(findMatch(recipe, /Run `skep (context update .*?)`/)));
      await until(() => run('version'), 'the proxy forwards requests');
      browser = await openBrowser();
      ({ page } = await openBrowserSession(browser, { ignoreHTTPSErrors: true }));
    });
    afterAll(async () => {
      await browser?.close();
      proxy?.kill('SIGKILL');
      for (const index of [...agents.keys()]) await stopAgent(index);
      await system?.stop();
    });

    it('the server warns of no setting', () => {
      expect(readLog(system.server.logPath)).not.toMatch(/"level":"warn".*SKEP_/);
    });

    it('an existing agent connects again', async () => {
      await stopAgent(0);
      const folder = getAgentFolder(0);
      const settings = localize(readRecipeSettings('SKEP_AGENT_BINDING'));
      appendFileSync(`${folder}.env`, `${settings}SKEP_AGENT_CA_FILE=${pemFile}\n`);
      await runAgent(0, `exec node --env-file=${folder}.env ${folder}/bin/agent.cjs`);
      expect(await run('node ls')).toMatch(new RegExp(`${getHostname(0)} .*Ready`));
    });

    it('a person signs in to the console, which shows a new host live', async () => {
      await page.goto(localize('https://skep.example.org/nodes'));
      await page.getByLabel('Name').fill('alice');
      await page.getByLabel('Password').fill(password);
      await page.getByLabel('Password').press('Enter');
      await page.getByRole('main').getByText(getHostname(0)).first().waitFor();

      await addHost(1, { CURL_CA_BUNDLE: pemFile });
      await run(`swarm join --host ${getHostname(1)}`);
      await page.getByRole('main').getByText(getHostname(1)).first().waitFor();
      expect(await run('node ls')).toMatch(new RegExp(`${getHostname(1)} .*Ready`));
    });

    it('skep login works, and its token follows a subscription', async () => {
      const person = createCliRunner(system.dir, { NODE_EXTRA_CA_CERTS: pemFile });
      const startCommand = (line: string) => {
        const child = person.start(line);
        onTestFinished(() => void child.kill());
        let output = '';
        for (const stream of [child.stdout, child.stderr])
          stream?.on('data', (text) => {
            output += text;
          });
        return { child, closed: once(child, 'close'), getOutput: () => output };
      };
      const login = startCommand(localize('login https://skep.example.org --no-browser'));
      await page.goto(await until(() => findMatch(login.getOutput(), /(https:\S+)\n/), 'skep prints a link'));
      await page.getByRole('button', { name: 'Allow', exact: true }).click();
      login.child.stdin?.write(`${await page.getByLabel('Code').inputValue()}\n`);
      await login.closed;
      expect(login.getOutput()).toContain('Logged in as alice');

      const watch = startCommand('watch nodes');
      let count = 0;
      await until(async () => {
        await run(`node update --label-add via=proxy-${count++} ${getHostname(1)}`);
        return watch.getOutput().includes('proxy-');
      }, 'the subscription has an event');
    });
  });
};
