// `planRepository` with the key of a pipeline, and with branches that try to reveal stored values.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type FollowedRepository, toStackFile } from '../../../../support/git/follow-fixture.ts';
import { type PlanFixture, startPlanFixture } from '../../../../support/git/plan-fixture.ts';
import type { TestFile } from '../../../../support/git/repository.ts';
import { service } from '../../../../support/stack-system.ts';

type Fields = Record<string, any>;

const variables = {
  PASSWORD: 'Xq7k=Zw9v Jh3p',
  WORD: 'Vb5n',
  PIN: '4817',
  DOMAIN: 'shop.Qz8m.org',
  OTHER: 'Tk2w',
};
const storedPattern = /Xq7|Zw9|Jh3|Vb5|\b4817\b|Qz8|Tk2/i;

const toShopFile = (web: Fields = {}, top: Fields = {}): string =>
  toStackFile(
    {
      web: service('1', {
        environment: { V: '1', A: '$PASSWORD', B: '$WORD', C: '$PIN' },
        labels: { host: '$DOMAIN' },
        secrets: ['key', 'token'],
        configs: ['site'],
        ...web,
      }),
    },
    {
      secrets: { key: { file: 'key.txt' }, token: { environment: 'PASSWORD' } },
      configs: { site: { file: 'site.conf' } },
      ...top,
    },
  );

let fixture: PlanFixture;
let repository: FollowedRepository;
let pipelineKey: string;
let branchCount = 0;

beforeAll(async () => {
  fixture = await startPlanFixture();
  repository = await fixture.addRepository(
    'infra',
    {
      'shop.yml': toShopFile(),
      'key.txt': 'one',
      'site.conf': 'one',
      'bank.yml': toStackFile({ web: service('1') }),
    },
    { variables: Object.entries(variables).map(([name, value]) => ({ name, value })) },
  );
  await repository.follow({ shop: { confirmedVariables: ['PASSWORD', 'WORD', 'PIN', 'DOMAIN'] }, bank: {} });
  const grant = {
    role: 'VIEWER',
    permissions: ['service:write'],
    clusters: [fixture.cluster],
    stacks: ['shop'],
  };
  pipelineKey = (await fixture.createKey('pipeline', grant)).key;
});
afterAll(() => fixture?.stop());

const planBranch = async (files: Record<string, TestFile>, key = pipelineKey): Promise<Fields> => {
  branchCount += 1;
  const branch = `change-${branchCount}`;
  await repository.commit(files, { branch });
  return fixture.planRepository('infra', branch, key);
};
const listChanged = ({ steps }: Fields): string[] =>
  steps
    .filter(({ action }: Fields) => action !== 'KEEP')
    .map(({ action, name }: Fields) => `${action} ${name}`);

describe('the key of a pipeline', () => {
  it('plans only its stacks, asks no registry and changes nothing', async () => {
    const before = await fixture.engine.get('/services');
    const plan = await planBranch({
      'shop.yml': toShopFile({ image: 'registry.invalid/bb:2' }),
      'bank.yml': 'invalid',
    });
    expect(plan.stacks).toMatchObject([{ stack: 'shop', hasChanges: true, restarts: 1, problems: [] }]);
    expect(plan.stack.shop.steps.at(-1).changes).toEqual([
      { path: 'Image', old: 'bb:1', new: 'registry.invalid/bb:2' },
    ]);
    // A lookup would fail, and cause a warning.
    expect(JSON.stringify(plan.stack.shop.warnings)).not.toContain('registry');
    expect(await fixture.engine.get('/services')).toEqual(before);
  });

  it('sees no change in a branch that leaves its inputs alone', async () => {
    expect((await planBranch({ 'README.md': 'text' })).stacks).toMatchObject([
      { hasChanges: false, steps: [], problems: [] },
    ]);
  });

  it('sees the restart that a committed secret or config causes', async () => {
    const { shop } = (await planBranch({ 'key.txt': 'two', 'site.conf': 'two' })).stack;
    expect(listChanged(shop)).toEqual(['CREATE shop_key-v2', 'CREATE shop_site-v2', 'UPDATE shop_web']);
    expect(shop).toMatchObject({
      restarts: 1,
      problems: [],
      warnings: [{ message: expect.stringMatching(/^shop_token may also change.*secret:write/) }],
    });
  });

  it('cannot test a guess of a secret, which needs secret:write', async () => {
    const planGuess = async (guess: string, key?: string): Promise<string[]> => {
      const secrets = { key: { file: 'key.txt' }, token: { file: 'guess' } };
      return listChanged(
        (await planBranch({ 'shop.yml': toShopFile({}, { secrets }), guess }, key)).stack.shop,
      );
    };
    expect(await planGuess(variables.PASSWORD)).toEqual(await planGuess('wrong'));
    const { adminKey } = fixture.system.server;
    expect(await planGuess(variables.PASSWORD, adminKey)).toEqual([]);
    expect(await planGuess('wrong', adminKey)).toContain('CREATE shop_token-v2');
  });

  it('learns what the sync would wait for', async () => {
    const web = { volumes: ['/srv/shop:/data'], networks: ['other'] };
    const plan = await planBranch({
      'shop.yml': toShopFile(web, { networks: { other: { external: true, name: 'bank_default' } } }),
    });
    expect(plan.stack.shop.problems).toEqual([
      expect.stringContaining('the external network bank_default is missing, or not approved'),
      expect.stringContaining('/srv/shop'),
    ]);
    expect(plan.stack.shop.hint).toMatch(/Ask an owner to run: skep stack follow shop.* --approve/);
  });

  it('plans a commit by the short hash that Skep prints', async () => {
    const deployed = await fixture.planRepository('infra', null, pipelineKey);
    const planned = await planBranch({ 'README.md': 'short' });
    for (const { commit } of [deployed, planned])
      expect(await fixture.planRepository('infra', commit.id.slice(0, 7), pipelineKey)).toMatchObject({
        commit,
      });
    expect(await fixture.planRepository('infra', '0000000', pipelineKey)).toMatchObject({
      code: 'NOT_FOUND',
    });
  });

  it('gets nothing for a repository that its stacks do not follow, and an error for an unknown branch', async () => {
    await fixture.addRepository('other', { 'a.yml': '' });
    expect(await fixture.planRepository('other', 'main', pipelineKey)).toBeNull();
    expect(await fixture.planRepository('infra', 'nosuch', pipelineKey)).toMatchObject({ code: 'NOT_FOUND' });
    expect(await fixture.planFollow('infra', { paths: ['*.yml'] }, pipelineKey)).toMatchObject({
      code: 'FORBIDDEN',
    });
  });
});

describe('an untrusted branch', () => {
  it('does not get a variable that is not confirmed for the stack', async () => {
    const { shop } = (await planBranch({ 'shop.yml': toShopFile({ labels: { a: '$OTHER' } }) })).stack;
    expect(shop).toMatchObject({
      steps: [],
      problems: [expect.stringContaining('variable OTHER, which nobody has confirmed')],
    });
  });

  it.each<[string, Fields, Fields?]>([
    [
      'labels, names and commands',
      {
        labels: ['$PASSWORD', 'a=$WORD'],
        command: '$PASSWORD',
        environment: ['$PASSWORD'],
        image: 'bb:$WORD',
      },
    ],
    ['numbers', { ports: ['$PIN:80'], deploy: { replicas: '$PIN', update_config: { parallelism: '$PIN' } } }],
    [
      'other fields',
      {
        working_dir: '/$PASSWORD',
        sysctls: ['$PASSWORD'],
        dns_search: ['$WORD'],
        deploy: { labels: ['$PASSWORD'] },
      },
    ],
    ['refusals', { cap_add: ['$PASSWORD'], volumes: ['/srv/$PASSWORD/../$WORD:/a'] }],
    [
      'a constraint that no node meets',
      { deploy: { placement: { constraints: ['node.labels.$WORD == $PIN'] } } },
    ],
    ['an invalid value', { deploy: { replicas: '$PASSWORD' } }],
    [
      'the names of objects',
      { networks: ['a', 'b'], volumes: ['data:/c'] },
      {
        networks: { a: { name: '$WORD' }, b: { external: true, name: '$PASSWORD' } },
        volumes: { data: { name: '$WORD' } },
      },
    ],
    [
      'the options of objects',
      {},
      {
        networks: { default: { labels: ['$PASSWORD'] } },
        configs: { site: { file: 'site.conf', labels: ['$PASSWORD', 'a=$WORD'] } },
      },
    ],
    ['a label that it removes', { labels: {} }],
  ])('reveals no stored value through %s', async (_, web, top) => {
    const { shop } = (await planBranch({ 'shop.yml': toShopFile(web, top) })).stack;
    expect(shop.hasChanges || shop.problems.length > 0).toBe(true);
    expect(JSON.stringify(shop)).not.toMatch(storedPattern);
  });
});

it('compares every stack for the followed branch, and starts no sync', async () => {
  await fixture.changeWithDocker('shop_web', (spec) => Object.assign(spec.Labels, { by: 'hand' }));
  await repository.commit({ 'bank.yml': toStackFile({ web: service('2') }) });
  const { stack } = await fixture.planRepository('infra', null);
  expect(stack.shop).toMatchObject({
    hasChanges: true,
    restarts: 0,
    clusterWarnings: [{ code: 'OVERWRITES_CHANGES' }],
  });
  expect(stack.bank).toMatchObject({ hasChanges: true, restarts: 1 });
  expect(await fixture.readSource('bank')).toMatchObject({
    state: 'SYNCED',
    headCommit: { id: repository.firstCommit },
  });
});
