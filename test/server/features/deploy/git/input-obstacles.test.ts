// The obstacles of a followed stack that do not depend on its missing variables.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of stack files.
import { expect, it } from 'vitest';
import { collectInputs } from '../../../../../server/features/deploy/git/inputs/collect-inputs.ts';
import { collectSource } from '../../../../../server/features/deploy/git/inputs/collect-source.ts';
import { type TestFiles, type TestOptions, toQuery, toShopFile } from '../../../../support/git/collect.ts';

const collectAll = async (files: TestFiles, options?: TestOptions) => {
  const inputs = await collectInputs(
    { collectSource: async (request) => collectSource(request) },
    { ...toQuery(files, options), listsAllObstacles: true },
  );
  if (inputs.status === 'READY') throw new Error('nothing blocks the stack');
  const mounts = Object(inputs.known?.stack.services[0]?.spec.TaskTemplate).ContainerSpec?.Mounts;
  return { ...inputs, lines: inputs.message.split('\n'), sources: mounts?.map(({ Source }: any) => Source) };
};

it('lists a missing file and a relative mount together with the variables', async () => {
  const files = toShopFile({
    image: 'bb:${TAG:?}',
    env_file: 'web.env',
    volumes: ['./data:/a', '/srv/b:/b'],
  });
  expect(await collectAll(files)).toMatchObject({
    status: 'MISSING_FILE',
    missingVariables: ['TAG'],
    lines: [
      'apps/shop/web.env is not in the commit',
      expect.stringContaining('./data is a relative bind mount'),
      'the variable TAG is not set',
    ],
    sources: ['/srv/b'],
  });
});

it('reports nothing that the missing values could change', async () => {
  const web = {
    env_file: '${STAGE}.env',
    ports: ['${PORT}:80'],
    volumes: ['${ROOT}/a:/a', '${BASE}:/base', '~/b:/b', 'data:/data', '/srv/c:/c'],
    networks: { edge: {}, public: { aliases: ['${STAGE}'] } },
    secrets: ['key', 'token'],
    deploy: { replicas: '${COUNT}', resources: { limits: { memory: '${MEMORY}' } } },
  };
  const files = toShopFile(web, {
    networks: { edge: { external: true, name: '${STAGE}-edge' }, public: { external: true } },
    volumes: { data: { driver_opts: { type: 'none', o: 'bind', device: '${ROOT}' } } },
    secrets: { key: { file: '${STAGE}/key' }, token: { environment: 'TOKEN' } },
  });
  expect(await collectAll({ ...files, 'apps/shop/.env': 'BASE=./${STAGE}' })).toMatchObject({
    status: 'MISSING_VARIABLES',
    lines: [expect.stringContaining('are not set')],
    sources: ['/srv/c'],
    known: { stack: { external: [{ name: 'public' }] } },
  });
});

it('does not report a mount that a later file may replace', async () => {
  const files = {
    ...toShopFile({ volumes: ['./data:/data'] }),
    'apps/shop/live.yml': 'services: { web: { volumes: ["${ROOT}:/data"] } }',
  };
  const { status } = await collectAll(files, { paths: ['apps/shop/stack.yml', 'apps/shop/live.yml'] });
  expect(status).toBe('MISSING_VARIABLES');
});

it('reports an error of the file that has nothing to do with the variables', async () => {
  expect(await collectAll(toShopFile({ image: 'bb:${TAG:?}', ports: ['eighty'] }))).toMatchObject({
    status: 'INVALID_FILE',
    lines: [expect.stringContaining('services.web.ports.0'), 'the variable TAG is not set'],
  });
});
