// Runs docs/api/scripts.md, and the command of docs/nodes/maintenance.md. A test's command stands in for ssh and apt.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { listNodes } from '../../support/docker.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { createPatchCommand, createReboots } from '../../support/patch-command.ts';
import { createPerform } from '../../support/perform.ts';

const readExample = (name: string): string =>
  readFileSync(new URL(`../../../docs/examples/${name}`, import.meta.url), 'utf8');

const hasAnsible = spawnSync('sh', ['-c', 'command -v ansible-playbook']).status === 0;
if (!hasAnsible && process.env.CI === 'true')
  throw new Error('CI has no Ansible: apt-get install ansible-core');

const startSwarm = async () => {
  const reboots = createReboots();
  const { system, shell } = await startManualSwarm({ agentEnv: reboots.agentEnv });
  for (const name of ['skep_api.py', 'labels.py', 'patch.py']) shell.save(name, readExample(name));
  const readNodes = () => listNodes(at(system.members, 0).host);
  const listDrained = async (): Promise<string[]> =>
    (await readNodes()).flatMap(({ Spec, Description }: any) =>
      Spec.Availability === 'drain' ? Description.Hostname : [],
    );
  const command = createPatchCommand();
  /** Reboots the nodes whose command starts, and returns their names. */
  const patchNodes = async (count: number, exitCode: number): Promise<string[]> => {
    const patched: string[] = [];
    while (patched.length < count) {
      const { node, exit } = await command.next();
      expect(await listDrained()).toEqual([node]);
      await reboots.reboot(system, node);
      exit(exitCode);
      patched.push(node);
    }
    return patched.sort();
  };
  const run = (line: string) => shell.paste(`SKEP_URL=$SKEP_SERVER ${line}`);
  return { system, shell, run, command, patchNodes, readNodes, listDrained };
};

it('docs/api/scripts.md: skep api and labels.py', async () => {
  const { system, shell, run, readNodes } = await startSwarm();
  const { url, adminKey } = system.server;
  const alice = await createPerform(url, adminKey)('createApiKey', { name: 'alice', role: 'OPERATOR' });
  const drainAsAlice = async (): Promise<void> => {
    await createPerform(url, alice.payload.key)('drainNodes', {
      nodes: ['web-2'],
      reason: 'bad RAM',
    });
  };
  await checkConsoleExamples('docs/api/scripts.md', shell, {
    before: { "skep api 'mutation { setNodeAvailability": drainAsAlice },
  });
  expect(
    await system.graphql(
      '{ node(ref: "web-2") { availability availabilityRequests { actor { name } reason } } }',
    ),
  ).toEqual({
    node: { availability: 'DRAIN', availabilityRequests: [{ actor: { name: 'alice' }, reason: 'bad RAM' }] },
  });
  await prepare(shell, 'skep node label web-3 hw.old=1 team=shop');
  shell.save('labels.json', /\{ "web-2".* \}/.exec(readExample('labels.py'))?.[0] ?? '');
  expect(await run('python3 labels.py labels.json')).toEqual({
    code: 0,
    output: 'added the label hw.disk=ssd to web-2\nremoved the label hw.old=1 from web-3\n',
  });
  expect((await readNodes()).flatMap(({ Spec }) => Object.entries(Spec.Labels ?? {})).sort()).toEqual([
    ['hw.disk', 'ssd'],
    ['team', 'shop'],
  ]);
  expect(await run('python3 labels.py labels.json')).toEqual({ code: 0, output: '' });
  shell.save('labels.json', '{ "gone": {} }');
  expect(await run('python3 labels.py labels.json')).toMatchObject({
    code: 1,
    output: expect.stringContaining('NOT_FOUND'),
  });
});

it('patch.py stops before a single manager, and patches three', async () => {
  const { shell, run, command, patchNodes, listDrained } = await startSwarm();
  expect(await run(`python3 patch.py ${command.path}`)).toMatchObject({
    code: 1,
    output: expect.stringContaining('WOULD_LOSE_QUORUM'),
  });
  await prepare(shell, 'skep node promote web-2 web-3');
  const result = run(`python3 patch.py ${command.path}`);
  expect(await patchNodes(3, 255)).toEqual(['web-1', 'web-2', 'web-3']);
  expect((await result).code, (await result).output).toBe(0);
  expect(await listDrained()).toEqual([]);
});

it.skipIf(!hasAnsible)('patch.yml patches one node at a time, and stops at a refusal', async () => {
  const { shell, run, command, patchNodes, listDrained } = await startSwarm();
  const [play] = parse(readExample('patch.yml'));
  const standIn = {
    'ansible.builtin.command': command.path,
    environment: { SKEP_NODE: '{{ inventory_hostname }}' },
  };
  play.tasks = play.tasks.flatMap((task: object) => {
    if ('ansible.builtin.reboot' in task) return standIn;
    return 'become' in task ? [] : task;
  });
  shell.save('patch.yml', stringify([play]));
  shell.save(
    'inventory',
    '[swarm]\nweb-2\nweb-3\nweb-1\n[all:vars]\nansible_connection=local\nansible_python_interpreter=/usr/bin/python3\n',
  );
  // Ansible requires blocking streams, which Node's pipes are not.
  const result = run(
    'LC_ALL=C.UTF-8 ansible-playbook -i inventory patch.yml < /dev/null > log 2>&1 || { cat log; exit 1; }',
  );
  expect(await patchNodes(2, 0)).toEqual(['web-2', 'web-3']);
  expect(await result).toMatchObject({
    code: 1,
    output: expect.stringMatching(/fatal: \[web-1.*WOULD_LOSE_QUORUM/),
  });
  expect(command.countWaiting()).toBe(0);
  expect(await listDrained()).toEqual([]);
});

it('docs/nodes/maintenance.md: patches with one command', async () => {
  const { shell, command, patchNodes } = await startSwarm();
  shell.save('patch.sh', at(readShellBlocks('docs/nodes/maintenance.md', '## Patch with one command'), 0));
  shell.save('bin/ssh', `#!/bin/sh\n[ "$1" = "root@$SKEP_NODE_ADDRESS" ] && exec ${command.path}\n`);
  await prepare(shell, 'chmod +x patch.sh bin/ssh');
  await Promise.all([
    checkConsoleExamples('docs/nodes/maintenance.md', shell, {
      section: '## Patch with one command',
      varying: [/web-[23]/],
    }),
    patchNodes(2, 255),
  ]);
});
