// Follows the README on the reference swarm, with the command line.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { answerIfAsked, spawnInTerminal } from '../../support/terminal.ts';
import {
  adoptWithCli,
  dataWarning,
  deployWithCli,
  type Installation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { defineOwnerTests } from './owner-tests.ts';

describe.skipIf(engines.kind !== 'real')(`an owner who follows the README (${enginesLabel})`, () => {
  let installation: Installation;
  const run: Installation['run'] = (line, input) => installation.run(line, input);

  const declineInTerminal = (line: string): ReturnType<typeof answerIfAsked> => {
    const command = [installation.swarm.workstation.program, 'sh', '-ec', line];
    return answerIfAsked(spawnInTerminal(command, { PATH: process.env.PATH }), 'n\r');
  };

  const runWithoutQuestion: Installation['run'] = async (line) => {
    const { output, ...result } = await declineInTerminal(line);
    expect(result, output).toEqual({ code: 0, wasAsked: false });
    return { out: output, err: '' };
  };

  beforeAll(async () => {
    installation = await startInstallation();
  }, startTimeoutMs);
  afterAll(() => installation?.swarm.down());

  defineOwnerTests(() => installation.swarm, {
    adopt: () => adoptWithCli(installation),
    deploy: (stack, tag) => deployWithCli({ ...installation, run: runWithoutQuestion }, stack, tag),
    restart: (service) => runWithoutQuestion(`skep service update --force ${service}`),
    rollBack: (stack) => runWithoutQuestion(`skep stack rollback ${stack}`),
    expectLogLine: async (stack, text) => expect((await run(`skep stack logs ${stack}`)).out).toContain(text),
    typeInShell: async (service, line) => {
      const { out } = await run(`skep service ps --quiet --filter desired-state=running ${service}`);
      await run(`skep exec -i ${at(out.split('\n'), 0)} sh`, `${line}\n`);
    },
  });

  it('warns about data in an image update only for the database, which can change its node', async () => {
    const images = {
      proxy_nginx: 'nginx',
      shop_app: 'shop',
      shop_writer: 'shop',
      shop_db: 'postgres',
      ops_monitor: 'busybox',
    };
    const warned: string[] = [];
    for (const [service, image] of Object.entries(images)) {
      const { err } = await run(
        `skep service update --image 10.88.0.254:5000/${image}:3 --force ${service} --dry-run`,
      );
      if (dataWarning.test(err)) warned.push(service);
    }
    expect(warned).toEqual(['shop_db']);
  });

  it('is asked before an image update only if its data is at risk', async () => {
    const update = 'skep service update --image 10.88.0.254:5000';
    await runWithoutQuestion(`${update}/shop:3 shop_app`);
    expect(await declineInTerminal(`${update}/postgres:2 shop_db`)).toEqual({
      code: 3,
      wasAsked: true,
      output: expect.stringContaining('(LOCAL_DATA)'),
    });
    expect(installation.swarm.countRuns('shop_db')).toBe(1);
  });

  it('restarts the database without losing a row, after running the command of the warning', async () => {
    const { swarm } = installation;
    const { err } = await run('skep service update --force shop_db --dry-run');
    await runWithoutQuestion(/skep service pin shop_db/.exec(err)?.[0] ?? expect.fail(err));
    await runWithoutQuestion('skep service update --force shop_db');
    expect(swarm.countRuns('shop_db')).toBe(2);
    await swarm.waitUntilReady();
    expect((await swarm.checkRows()).lost).toEqual([]);
  });

  it('ends without a problem, and without a warning of Node from the server', async () => {
    await run('skep problems');
    expect(installation.server.stderr).toBe('');
  });
});
