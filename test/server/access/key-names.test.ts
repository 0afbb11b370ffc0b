// No key can pass for Skep, docker or another actor.
import { expect, it } from 'vitest';
import { findAmbiguousKeys } from '../../../server/access/key-names.ts';

const isAmbiguous = (name: string, createdById: string | null = 'admin') =>
  findAmbiguousKeys(
    [
      { id: 'live', name: 'deploy', createdById: 'admin' },
      { id: 'revoked', name: 'backup', createdById: 'admin' },
      { id: 'link', name: 'sign-in link', createdById: null },
      { id: 'new', name, createdById },
    ],
    [{ id: 'person_1', name: 'alice', createdById: 'admin' } as { id: string; name: string }],
    (id) => id !== 'revoked',
  );

it.each([
  ['outside Skep'],
  ['Someone  outside skep'],
  ['SKEP'],
  ['Ｓｋｅｐ'],
  ['Sk\u200bep'],
  ['Ѕkep'],
  ['docker'],
  ['Swarm'],
  ['Cluster protection'],
  ['without a valid key'],
  ['line:pool'],
  ['install command pool'],
  ['git:shop'],
  ['deploy (key k3x9q2mf)'],
  ['Deploy'],
  ['alíce'],
  ['backup', 'person_1'],
  ['sign-in link'],
])('adds the id to %s', (name, creator?: string) => {
  expect([...isAmbiguous(name, creator)]).toEqual(['new']);
});

it.each([
  ['skep-ci', 'admin'],
  ['docker-hub', 'admin'],
  ['deploy-2', 'admin'],
  ['ключ CI', 'admin'],
  ['alice', 'person_1'],
  ['backup', 'admin'],
  ['backup', 'revoked'],
  ['sign-in link', null],
])('leaves %s alone if %s created it', (name, creator) => {
  expect([...isAmbiguous(name, creator)]).toEqual([]);
});
