// Which changes of a bind mount's source get a warning, and which folder it suggests.
import { expect, it } from 'vitest';
import { describeMovedBind } from '../../../../../server/features/deploy/stacks/plan/moved-binds.ts';
import { readStack } from '../../../../../stack-file/stack.ts';

const describeMove = (written: string, current: string): string | null => {
  const text = `services: {a: {image: x, volumes: ["${written}:/d"]}}`;
  const { services } = readStack(
    's',
    [
      { name: 'stack.yml', text },
      { name: 'override.yml', text: 'services: {a: {volumes: [/z:/z]}}' },
    ],
    {
      folder: '/new/app',
      getVariable: (name) => ({ HOME: '/home/ci', PWD: '/new' })[name] ?? null,
      readFile: () => new Uint8Array(),
    },
  );
  const bind = services[0]?.relativeBinds?.[0];
  return bind ? describeMovedBind(bind, current) : null;
};

it.each([
  ['./data/', '/data/compose/7/data', '--host-folder /data/compose/7 '],
  ['./', '/my apps', "--host-folder '/my apps' "],
  ['../data', '/old/data', '--host-folder /old/stack '],
  ['~/data', '/root/data', /to \/home\/ci\/data.*write \/root\/data in the file$/],
  ['$PWD/data', '/old/data', /to \/new\/data.*write \/old\/data in the file$/],
])('warns that %s is no longer %s', (written, current, advice) => {
  expect(describeMove(written, current)).toMatch(advice);
});

it.each([
  ['./data', '/new/app/data/'],
  ['./data-2', '/new/app/data'],
  ['/new/data', '/old/data'],
])('does not warn when %s replaces %s', (written, current) => {
  expect(describeMove(written, current)).toBeNull();
});
