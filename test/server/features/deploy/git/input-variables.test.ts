// Where a followed stack gets its variables, and that no message shows a stored one.
import { afterEach, describe, expect, it, vi } from 'vitest';
import { collect, collectReady, toShopFile } from '../../../../support/git/collect.ts';

afterEach(() => void vi.unstubAllEnvs());

describe('variables', () => {
  const files = {
    ...toShopFile({ environment: { A: '$A', B: '$B', C: '$C' } }),
    'apps/shop/.env': 'A=file\nB=file\nC="file and $B"\n',
  };
  const stored = { variables: { A: 'stack' }, repositoryVariables: { A: 'repo', B: 'repo', D: 'repo' } };

  it('come from the stack, then from the repository, then from .env', async () => {
    const inputs = await collectReady(files, { ...stored, confirmedVariables: ['B', 'D'] });
    expect(inputs.container.Env).toEqual(['A=stack', 'B=repo', 'C=file and repo']);
    expect(inputs.repositoryVariables).toEqual(['B']);
    expect(inputs.input.variables.map(({ name }) => name)).toEqual(['A', 'B', 'C']);
  });

  it('do not come from .env if it is switched off, nor from the environment of the server', async () => {
    vi.stubEnv('A', 'server');
    expect(await collect(files, { readsDotEnv: false })).toMatchObject({
      status: 'MISSING_VARIABLES',
      message: 'the variables A, B, C are not set',
    });
  });

  it.each<[string, object, object]>([
    ['without a default', { image: 'bb:$X' }, {}],
    ['that is required', { image: `bb:\${X:?set it}` }, {}],
    ['that an empty value makes invalid', { deploy: { replicas: '$X' } }, {}],
    ['of a secret', {}, { secrets: { key: { environment: 'X' } } }],
    ['inside .env', { image: 'bb:$TAG' }, {}],
  ])('stop the deployment if one %s is not set', async (_, web, top) => {
    const inputs = await collect({ ...toShopFile(web, top), 'apps/shop/.env': 'INNER=$X\nTAG=v$INNER' });
    expect(inputs).toMatchObject({ status: 'MISSING_VARIABLES', missingVariables: ['X'] });
  });

  it('may be unset with a default, empty, or named like a property of objects', async () => {
    const environment = [`A=\${A:-one}`, `B=\${B-}`, 'C=$C', `D=\${constructor:-two}`, 'INHERITED'];
    const { container, warnings } = await collectReady(toShopFile({ environment }), { variables: { C: '' } });
    expect(container.Env).toEqual(['A=one', 'B=', 'C=', 'D=two', 'INHERITED']);
    expect(warnings).toMatchObject([{ message: expect.stringMatching(/^INHERITED has no value/) }]);
  });

  it('need a valid .env only if one is looked up', async () => {
    const invalid = { 'apps/shop/.env': 'A=1\nnot a variable' };
    await collectReady({ ...toShopFile({ volumes: ['/srv:/srv'] }), ...invalid });
    expect(await collect({ ...toShopFile({ image: 'bb:$A' }), ...invalid })).toMatchObject({
      message: 'apps/shop/.env:2: expected NAME=VALUE',
    });
  });

  it.each<[string, object, object]>([
    ['in a value', { labels: { a: '$TOKEN' } }, {}],
    ['with a default', { labels: { a: `\${TOKEN:-none}` } }, {}],
    ['by inheritance', { environment: ['TOKEN'] }, {}],
    ['in an env file', { env_file: 'web.env' }, {}],
    ['through .env', { labels: { a: '$ALIAS' } }, {}],
    ['as a secret', {}, { secrets: { key: { environment: 'TOKEN' } } }],
  ])('of the repository wait for a confirmation, also %s', async (_, web, top) => {
    const commit = {
      ...toShopFile(web, top),
      'apps/shop/.env': 'ALIAS=$TOKEN',
      'apps/shop/web.env': 'TOKEN',
    };
    const inputs = await collect(commit, { repositoryVariables: { TOKEN: 'hunter2' } });
    expect(inputs).toMatchObject({
      status: 'UNCONFIRMED_VARIABLES',
      unconfirmedVariables: ['TOKEN'],
      missingVariables: [],
    });
    expect(JSON.stringify(inputs)).not.toContain('hunter2');
  });
});

describe('a stored value', () => {
  const password = 'Xq7k:Zw9v/Jh3p=Vb5n "Qz8m';
  const long = `${'x'.repeat(470)}$P${'y'.repeat(600)}`;

  it.each<[string, object, object]>([
    ['a number', { deploy: { replicas: '$P' } }, {}],
    ['an image', { image: 'bb:$P' }, {}],
    ['a port', { ports: ['$P'] }, {}],
    ['a shortened message', { stop_grace_period: long }, {}],
    ['a mount', { volumes: ['$P'] }, {}],
    ['a relative mount', { volumes: [{ type: 'bind', source: './$P', target: '/a' }] }, {}],
    ['a command', { command: '$P' }, {}],
    ['the name of a network', { networks: ['$P'] }, {}],
    ['the name of a variable', { environment: ['$FIRST'] }, {}],
    ['a constraint', { deploy: { placement: { constraints: ['$P'] } } }, {}],
    ['a path', { env_file: '$P/../a' }, {}],
    ['the name of a config', {}, { configs: { a: { name: '$P', content: 'a' } } }],
    ['the variable of a secret', {}, { secrets: { a: { environment: '$P' } } }],
    ['a value from .env', { deploy: { replicas: '$ALIAS' } }, {}],
  ])('is in no message about %s', async (_, web, top) => {
    const commit = { ...toShopFile(web, top), 'apps/shop/.env': 'ALIAS=a$P' };
    const inputs = await collect(commit, { variables: { P: password, FIRST: 'Xq7k' } });
    const shown = inputs.status === 'READY' ? inputs.warnings : [inputs.message, ...inputs.missingVariables];
    expect(shown).not.toEqual([]);
    expect(JSON.stringify(shown)).not.toMatch(/Xq7|Zw9|Jh3|Vb5|Qz8/i);
  });

  it('is in no message, whichever value of a stack file it replaces', async () => {
    const web = {
      image: 'bb:1',
      command: 'run it',
      hostname: 'web',
      environment: ['A=1'],
      env_file: ['.env'],
      labels: ['a=1'],
      sysctls: ['a=1'],
      extra_hosts: ['db:10.0.0.1'],
      cap_add: ['NET_ADMIN'],
      ports: ['80:80', { target: 81, published: 81, protocol: 'tcp', mode: 'host' }],
      volumes: ['data:/data', { type: 'volume', source: 'data', target: '/a' }],
      networks: ['front'],
      secrets: ['key'],
      configs: [{ source: 'site', target: '/site' }],
      healthcheck: { test: ['CMD', 'true'], interval: '1s' },
      deploy: {
        mode: 'replicated',
        labels: { 'skep.kind': 'server' },
        resources: { limits: { cpus: '1', memory: '1G' } },
        restart_policy: { condition: 'any' },
        update_config: { order: 'stop-first' },
      },
    };
    const text = JSON.stringify({
      services: { web },
      networks: {
        front: { name: 'front', driver: 'overlay', ipam: { config: [{ subnet: '10.0.0.0/24' }] } },
      },
      volumes: { data: { name: 'data' } },
      secrets: { key: { file: '.env' } },
      configs: { site: { external: { name: 'site' } } },
    });
    const values = [...text.matchAll(/(?<=[:[,])(?:"[^"]*"|\d+)(?=[,\]}])/g)];
    expect(values.length).toBeGreaterThan(35);
    for (const { index, 0: value } of values) {
      const file = `${text.slice(0, index)}"$P"${text.slice(index + value.length)}`;
      for (const P of [password, 'Xq7k_']) {
        const inputs = await collect(
          { 'apps/shop/stack.yml': file, 'apps/shop/.env': 'A=1' },
          { variables: { P } },
        );
        const shown = inputs.status === 'READY' ? inputs.warnings : [inputs.message, inputs.missingVariables];
        expect(JSON.stringify(shown), value).not.toMatch(/Xq7|Zw9|Jh3|Vb5|Qz8/i);
      }
    }
  });

  it('is replaced where it is quoted whole, and leaves other messages as they are', async () => {
    const options = { variables: { P: 'hunter2', WORD: 'is' } };
    expect(
      await collect(toShopFile({ deploy: { replicas: '$P' }, environment: { A: '$WORD' } }), options),
    ).toMatchObject({
      message: 'apps/shop/stack.yml:6: services.web.deploy.replicas: "***" is not an integer',
    });
  });
});
