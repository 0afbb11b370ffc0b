// What a reader sees of a warning, guard or failure, and whom the reader has to ask for a step.
import { describe, expect, it } from 'vitest';
import type { Grant, Grants } from '../../../server/access/grants.ts';
import { listGrantedStacks } from '../../../server/access/grants.ts';
import { findWhomToAsk } from '../../../server/access/step-access.ts';
import { type FindingSource, viewFinding } from '../../../server/graphql/finding-view.ts';
import { hideOtherStacks } from '../../../server/graphql/hide-other-stacks.ts';
import { mergeFindings, serviceSubject } from '../../../server/platform/finding.ts';
import { mutationStep, nextStep, stepView } from '../../../server/platform/next-step.ts';
import { skep } from '../../../server/platform/steps/skep.ts';

const grant = (role: Grant['role'], stacks: string[] | null = null): Grant => ({
  role,
  permissions: [],
  clusters: null,
  stacks,
});
const [owner, operator, team] = [[grant('owner')], [grant('operator')], [grant('operator', ['shop'])]];

const services = [
  { id: 's1', name: 'shop_db', stack: 'shop' },
  { id: 'z1', name: 'payroll', stack: 'zebra' },
].map(({ stack, ...service }) => ({
  ...service,
  labels: [{ key: 'com.docker.stack.namespace', value: stack }],
}));

/** The id of an actor is its key in this table. */
const grantsByActor: Record<string, Grants> = { owner, team };
const toReader = (id: string): any => ({
  requester: { actor: { id } },
  clusters: { list: () => [{ id: 'c' }] },
  state: {
    services: () => services,
    service: (_: string, ref: string) => services.find(({ id, name }) => id === ref || name === ref) ?? null,
  },
  principals: {
    getGrants: (actor: { id: string }) => grantsByActor[actor.id],
    isLimitedToStacks: (actor: { id: string }) => actor.id === 'team',
    getStackScope: (actor: { id: string }, permission: string, cluster: string) =>
      listGrantedStacks(grantsByActor[actor.id] ?? [], permission, cluster),
  },
});

const scale = (service: string) => mutationStep('Stop it', skep.scaleService(service, 0));

/** A step as 0.4.0 stored it. test/server/platform/steps.test.ts compares the catalogue with these. */
const storedStep = (text: string, command: string) => ({ text, command, mutation: null });

describe('the subjects of a finding', () => {
  const toFinding = (message: string, other = { serviceId: 'z1', name: 'payroll' }): FindingSource => ({
    message,
    hint: `stop ${other.name}`,
    title: `shop_db and ${other.name} share a volume`,
    subjects: [
      serviceSubject({ serviceId: 's1', name: 'shop_db' }, 'writes to it', scale(other.name)),
      serviceSubject(other, 'keeps its salaries there', scale(other.name)),
    ],
    nextSteps: [
      scale(other.name),
      {
        ...nextStep('Remove the other service'),
        mutation: { name: 'removeService', input: { cluster: null, service: other.serviceId } },
      },
      nextStep('Open it', null, stepView('SERVICE', other.name)),
      scale('shop_db'),
    ],
  });
  const expected = {
    title: 'shop_db and another service share a volume',
    message: 'shop_db and another service share a volume: shop_db writes to it; another service is affected',
    hint: 'Stop it: skep service scale shop_db=0',
    subjects: [serviceSubject({ serviceId: 's1', name: 'shop_db' }, 'writes to it', nextStep('Stop it'))],
    nextSteps: [scale('shop_db')],
  };

  it.each(['payroll keeps its salaries in the volume of shop_db', 'PAYROLL/salaries ⇄ shop_db', ''])(
    'decide what a team sees, whatever the message says: %j',
    (message) => expect(viewFinding(toReader('team'), toFinding(message))).toEqual(expected),
  );

  it('hide a service of another stack that no longer exists', () => {
    const finding = toFinding('zebra_old', { serviceId: 'gone', name: 'zebra_old' });
    expect(viewFinding(toReader('team'), finding)).toEqual(expected);
  });

  it('leave the finding as it is for a reader who sees all of them', () => {
    const finding = toFinding('as written');
    expect(viewFinding(toReader('owner'), finding)).toBe(finding);
    const own = toFinding('as written', { serviceId: 'new', name: 'shop_new_worker' });
    expect(viewFinding(toReader('team'), own)).toBe(own);
  });

  it('are not the only protection: undeclared names are masked in every field', () => {
    const subject = serviceSubject(
      { serviceId: 's1', name: 'shop_db' },
      'waits for payroll',
      scale('payroll'),
    );
    const finding = {
      message: 'payroll has the port',
      title: 'payroll has the port',
      subjects: [subject, { kind: 'VOLUME', id: 'zebra_data', name: 'zebra_data' }],
      nextSteps: [scale('payroll'), nextStep('Move payroll'), scale('shop_db')],
    };
    const author = { clusterId: 'c', actor: { kind: 'API_KEY', id: 'owner', name: '' } } as const;
    const masked = hideOtherStacks(toReader('team'), author, finding);
    expect(JSON.stringify(masked)).not.toMatch(/payroll|zebra/);
    expect(masked.nextSteps).toEqual([
      nextStep('Stop it'),
      nextStep('Move another service'),
      scale('shop_db'),
    ]);
  });
});

it.each([
  'the container dump uses it',
  'the running container dump uses it',
  'the container dump started on it while it was read',
  'the container dump did not stop on web-1',
  'the container dump used the data on web-1 during the move',
  'is also used by the container dump, which Skep does not stop',
])('hides a standalone container from a team: %s', (message) => {
  const author = { clusterId: 'c', actor: { kind: 'API_KEY', id: 'owner', name: '' } } as const;
  expect(hideOtherStacks(toReader('team'), author, { message }).message).toBe(
    message.replace('dump', '[of another stack]'),
  );
});

it('puts the steps that keep data first when it merges findings', () => {
  const [keepA, keepB, dropA, dropB] = ['keep a', 'keep b', 'drop a', 'drop b'].map((text) => nextStep(text));
  const merged = mergeFindings([
    { message: 'a', title: 'A', nextSteps: [keepA, dropA].flatMap((step) => step ?? []) },
    { message: 'b', nextSteps: [keepB, dropB].flatMap((step) => step ?? []) },
  ]);
  expect(merged).toEqual({ message: 'a; b', title: 'A; b', nextSteps: [keepA, keepB, dropA, dropB] });
});

describe('whom to ask for a stored step', () => {
  const cluster = 'an operator of the cluster';
  it.each([
    ['skep repo sync infra shop', null, null],
    ['skep service update --constraint-add node.hostname==w1 shop_db', null, null],
    ['skep service update --label-add a=b shop_db', null, cluster],
    ['skep node update --label-add a=b w1 && skep service update --force shop_db', null, cluster],
    ['skep maintenance roll w1 --graceful', null, cluster],
    ['skep swarm update --cluster c --dispatcher-heartbeat 20s', 'an admin', 'an admin'],
    ['skep stack follow shop --repo infra --approve', 'an owner', 'an owner'],
    ['skep --cluster c swarm leave --force --host w1', 'an owner', 'an owner'],
    ['docker swarm leave --force', null, null],
  ])('%s', (command, forOperator, forTeam) => {
    const asked = [owner, operator, team].map((grants) =>
      findWhomToAsk(grants, storedStep('Do it', command), { cluster: 'c', stack: 'shop' }),
    );
    expect(asked).toEqual([null, forOperator, forTeam]);
  });

  it.each([
    [
      'skep node update --label-add a=b w1 && skep service update --constraint-add x==y --force shop_app',
      'an owner',
    ],
    ['skep service rollback shop_app', 'an owner'],
    ['skep service update --force shop_app', null],
    ['skep service update --label-add a=b shop_app', null],
    ['skep service update --constraint-add x==y shop_db', null],
  ])('considers the host access of the service in %s', (command, expected) => {
    const getHostAccess = (name: string) => (name === 'shop_app' ? ('service:privileged' as const) : null);
    expect(findWhomToAsk(operator, storedStep('Do it', command), undefined, getHostAccess)).toBe(expected);
  });

  it.each([
    ['skep swarm join --restore --host w1', 'host:join'],
    ['skep swarm join --host w1 --role manager', 'host:join'],
    ['skep host replace w1 w1-2', 'host:update'],
    ['skep decommission w1', 'node:remove'],
  ] as const)('is an admin for %s, if the caller has only %s', (command, permission) => {
    const grants: Grants = [{ role: 'viewer', permissions: [permission], clusters: null, stacks: null }];
    expect(findWhomToAsk(grants, storedStep('Do it', command))).toBe('an admin');
  });

  it('is nobody for a list of the caller’s own objects, also after a refusal without a place', () => {
    const grants = [{ ...grant('operator', ['shop']), clusters: ['c'] }];
    const nowhere = { cluster: null, stack: null };
    expect(findWhomToAsk(grants, storedStep('See them', 'skep stack ls'), nowhere)).toBeNull();
    expect(findWhomToAsk(grants, storedStep('See them', 'skep node ls'), nowhere)).toBe(cluster);
  });

  it('depends on the stack and the cluster of the step', () => {
    const step = storedStep('Roll back', 'skep service rollback web');
    const lead = [grant('viewer'), ...team];
    expect(findWhomToAsk(lead, step, { cluster: 'c', stack: 'shop' })).toBeNull();
    expect(findWhomToAsk(lead, step, { cluster: 'c', stack: 'zebra' })).toBe(cluster);
    const elsewhere = [{ ...grant('owner'), clusters: ['other'] }];
    expect(findWhomToAsk(elsewhere, step, { cluster: 'c', stack: 'shop' })).toBe(cluster);
  });
});
