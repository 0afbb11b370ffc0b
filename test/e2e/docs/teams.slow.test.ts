// Runs docs/server/teams.md on simulated engines, with the keys that it creates.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm, startManualSystem } from '../../support/manual-shell.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

const toFile = (fields: object = {}): string =>
  JSON.stringify({ services: { web: { image: 'nginx:1.27-alpine', ...fields } } });

it('a team does what the page lists, and sees no other stack', async () => {
  const { system, shell } = await startManualSwarm();
  shell.save('good.yml', toFile());
  shell.save('crashing.yml', toFile({ command: ['sh', '-c', 'echo no database; exit 1'] }));
  shell.save('stuck.yml', toFile({ deploy: { placement: { constraints: ['node.labels.disk==ssd'] } } }));
  await prepare(shell, 'skep stack deploy -c good.yml blog');
  const { eventCursor } = await system.graphql('{ eventCursor }');
  await prepare(shell, 'skep service scale blog_web=2 --detach');
  const expectAsTeam = async (command: string, expected: string, code = 0): Promise<void> => {
    const result = await shell.paste(`skep --key-file shop.key ${command}`);
    expect(result, command).toEqual({ code, output: expect.stringContaining(expected) });
    expect(result.output, command).not.toContain('blog');
  };
  await checkConsoleExamples('docs/server/teams.md', shell, {
    section: '## Limit a key or user to some stacks',
    varying: [/(?<=Key shop-ci \()\w+/],
  });

  await expectAsTeam('stack deploy -c good.yml shop', 'Deployed shop');
  await expectAsTeam('stack ls', 'shop');
  await expectAsTeam('stack deploy -c crashing.yml shop --rollback-on-failure', '  no database', 1);
  await expectAsTeam('stack deploy -c stuck.yml shop --detach', '(NO_NODE_FITS)');
  await waitForProblem(system, 'TASKS_MISSING', ({ cause }) => cause.includes('disk=ssd'));
  await expectAsTeam('problems', 'Ask an operator of the cluster.', 7);
  for (const [command, expected] of Object.entries({
    "silence create --stack shop --for 2h --reason 'the fix is in review'": 'Silenced until',
    'stack rollback shop': 'Rolled shop back to version 3.',
    'op ls --stack shop': 'rolled back shop',
    [`watch services --after ${eventCursor} --count 1`]: 'added service shop_web',
    [`watch operations --after ${eventCursor} --count 1`]: 'deployStack by shop-ci',
    'audit --stack shop --actor shop-ci --action createSilence': 'the fix is in review',
    'service top': 'shop_web',
    'silence ls': 'the fix is in review',
    'silence rm shop': 'shop',
  }))
    await expectAsTeam(command, expected);
}, 240_000);

const startWithTeamKey = async (allow: string) => {
  const { shell } = await startManualSystem({ hosts: 1, agentEnv: () => ({ SKEP_AGENT_ALLOW: allow }) });
  await prepare(
    shell,
    `skep swarm init --host web-1 --name production
skep network create --driver overlay public
skep key create shop-ci --grant 'operator:stack=shop,stack=shop-*,permission=secret:write' --output shop.key`,
  );
  return shell;
};

it('a refusal of host access lists everything that is missing', async () => {
  const shell = await startWithTeamKey('default,services');
  shell.save('stack.yml', toFile({ volumes: ['/srv/shop:/data'] }));
  const { code, output } = await shell.paste('skep --key-file shop.key stack deploy -c stack.yml shop');
  expect(code, output).toBe(5);
  expect(output).toContain('skep stack approve shop -c stack.yml');
  expect(output).toMatch(/skep key update shop-ci --grant .*permission=service:privileged/);
  expect(output).toContain('skep host add --hosts 1 --allow services:privileged');
});

it('an approval covers exactly its path, until it is revoked', async () => {
  const shell = await startWithTeamKey('default,services,services:privileged,services:engine');
  await checkConsoleExamples('docs/server/teams.md', shell, {
    section: '## Approve host paths and shared networks',
  });
  shell.save('proxy.yml', toFile({ volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'] }));
  expect(
    await prepare(
      shell,
      `skep key create proxy-ci --grant operator:stack=proxy --output proxy-ci.key --quiet
skep stack approve proxy -c proxy.yml --root /var/run/docker.sock --for proxy-ci --yes`,
    ),
  ).toContain('amounts to root: it controls the engine; only for proxy-ci\nApproved 1 resource for proxy.');
  shell.save('next.yml', toFile({ volumes: ['/srv/shop/uploads:/data'] }));
  expect(await shell.paste('skep --key-file shop.key stack deploy -c next.yml shop')).toEqual({
    code: 5,
    output: expect.stringContaining('--root /srv/shop/uploads --for KEY_OR_USER'),
  });
  expect(await prepare(shell, 'skep stack revoke shop /srv/shop')).toBe(
    'Revoked host path /srv/shop (writable).\n',
  );
  expect(await prepare(shell, 'skep stack approvals')).not.toContain('/srv/shop');
});
