// No one can grant more than they have: random givers and grants, against the model.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { buildMutationDocument } from '../../../support/perform.ts';
import { createRandom } from '../../../support/random.ts';
import type { System } from '../../../support/system.ts';
import { type Client, createClient, createPrincipal, password } from './clients.ts';
import { startClusters } from './clusters.ts';
import { canGrant, canManage, createGrant, type Grant } from './model.ts';
import { generateGrant, generateGrants } from './random-grants.ts';

type Principal = { id: string; grants: Grant[] };
type Attempt = { input: object; isAllowed: boolean };

const random = createRandom();
const attemptsPerGiver = 25;
let system: System;
let clusterIds: string[];
const givers: { grants: Grant[]; client: Client }[] = [];
const keys: Principal[] = [];
const accounts: Principal[] = [];

/** Independent random lists rarely fit into each other, so most grants are variations of the giver's own. */
const generateOffer = (giver: readonly Grant[]): Grant[] =>
  Array.from({ length: random.pick([1, 1, 2]) }, () => {
    const [own, other] = [random.pick(giver), generateGrant(random, clusterIds)];
    return random.pick([
      own,
      other,
      { ...own, role: other.role },
      { ...own, clusters: other.clusters },
      { ...own, stacks: other.stacks, permissions: other.permissions },
      { ...own, stacks: own.stacks && other.stacks },
    ]);
  });

beforeAll(async () => {
  ({ system, clusterIds } = await startClusters());
  for (let index = 0; index < 8; index += 1) {
    const clusters = random.pick([null, clusterIds, [at(clusterIds, 0)], [at(clusterIds, 1)]]);
    const keyAdmin = createGrant(random.pick(['VIEWER', 'VIEWER', 'ADMIN']), {
      permissions: ['key:admin'],
      clusters,
    });
    const grants = [...generateGrants(random, clusterIds), ...(index === 0 ? [] : [keyAdmin])];
    const { credentials } = await createPrincipal(system.server, 'key', `giver${index}`, grants);
    givers.push({ grants, client: await createClient(system.server, credentials) });
    for (const [kind, principals] of [
      ['key', keys],
      ['account', accounts],
    ] as const) {
      const offer = generateOffer(grants);
      principals.push({
        id: (await createPrincipal(system.server, kind, `${kind}${index}`, offer)).id,
        grants: offer,
      });
    }
  }
}, 120_000);
afterAll(async () => {
  for (const { client } of givers) client.close();
  await system?.stop();
});

const attempts: Record<string, (giver: readonly Grant[], grants: Grant[]) => Attempt> = {
  createApiKey: (giver, grants) => ({ input: { name: 'new', grants }, isAllowed: canGrant(giver, grants) }),
  inviteAccount: (giver, grants) => ({ input: { name: 'new', grants }, isAllowed: canGrant(giver, grants) }),
  createAccount: (giver, grants) => ({
    input: { name: 'new', password, grants },
    isAllowed: canGrant(giver, grants),
  }),
  updateApiKey: (giver, grants) => {
    const key = random.pick(keys);
    return {
      input: { id: key.id, grants },
      isAllowed: canManage(giver, key.grants) && canGrant(giver, grants),
    };
  },
  updateAccount: (giver, grants) => {
    const account = random.pick(accounts);
    return {
      input: { account: account.id, grants },
      isAllowed: canManage(giver, account.grants) && canGrant(giver, grants),
    };
  },
  // Setting a password gives access to the account, so it counts as granting.
  setPassword: (giver) => {
    const account = random.pick(accounts);
    return { input: { account: account.id, password }, isAllowed: canGrant(giver, account.grants) };
  },
};

it.each(Object.entries(attempts))(
  `%s agrees with the model (seed ${random.seed})`,
  async (mutation, generateAttempt) => {
    const differences: object[] = [];
    let allowedCount = 0;
    for (const { grants: giver, client } of givers)
      for (let count = 0; count < attemptsPerGiver; count += 1) {
        const { input, isAllowed } = generateAttempt(giver, generateOffer(giver));
        const { data, errors } = await client.send('WebSocket', {
          query: buildMutationDocument(mutation),
          variables: { input: { ...input, dryRun: true } },
        });
        const operation = data?.[mutation].operation ?? data?.[mutation];
        const code = errors?.[0]?.extensions?.code ?? operation.failure?.code ?? null;
        if (isAllowed ? code !== null : !['FORBIDDEN', 'NOT_FOUND'].includes(code))
          differences.push({ giver, input, isAllowed, failure: errors ?? operation.failure });
        if (isAllowed) allowedCount += 1;
      }
    expect(differences.slice(0, 3)).toEqual([]);
    const allowedShare = allowedCount / (givers.length * attemptsPerGiver);
    expect(Math.min(allowedShare, 1 - allowedShare), 'both outcomes are common').toBeGreaterThan(0.1);
  },
);
