// The sentences and lines that describe changes in the console and in `skep`.
import { readFileSync } from 'node:fs';
import { buildSchema, type GraphQLEnumType } from 'graphql';
import { describe, expect, it } from 'vitest';
import {
  type DescribedRecord,
  describeRecord,
  formatActor,
  formatRecordActor,
} from '../../shared/activity/describe-record.ts';
import { type Change, formatValueChange, toValueChanges } from '../../shared/activity/value-changes.ts';
import { hiddenValue, redactedValue } from '../../shared/redact.ts';

const change = (path: string, old: unknown, next: unknown): Change => ({ path, old, new: next });
const formatLines = (...changes: Change[]): string[] => toValueChanges(changes).map(formatValueChange);
const pin = (image: string, digit: string): string => `${image}@sha256:${digit.repeat(64)}`;

describe('a changed value', () => {
  const data = { Type: 'volume', Source: 'data', Target: '/data' };
  const nfs = { ...data, VolumeOptions: { DriverConfig: { Options: { o: hiddenValue } } } };

  it.each<[string, unknown, unknown, string]>([
    ['Image', pin('web:1', 'a'), pin('web:1', 'b'), 'Image: web:1@aaaaaaaaaaaa → web:1@bbbbbbbbbbbb'],
    [
      'Mounts',
      [data],
      [data, { Type: 'bind', Source: '/a', Target: '/b', ReadOnly: true }],
      'Mounts: added /a:/b:ro',
    ],
    [
      'mounts',
      [{ type: 'tmpfs', source: null, target: '/t', readOnly: false }],
      [],
      'Mounts: removed /t (type=tmpfs)',
    ],
    ['Mounts', [data], [nfs], 'Mounts: data:/data → data:/data (o=hidden)'],
    ['Mounts', [nfs], [nfs], 'Mounts: changed'],
    [
      'EndpointSpec.Ports',
      null,
      [{ TargetPort: 80, PublishedPort: 8080, Protocol: 'tcp' }],
      'Ports: added 8080:80',
    ],
    [
      'ports',
      [],
      [{ target: 53, published: null, protocol: 'udp', mode: 'host' }],
      'Ports: added 53/udp (mode=host)',
    ],
    ['Args', ['sh', 'a b'], ['sh', 'a', 'b'], 'Command: sh "a b" → sh a b'],
    ['command', ['sleep', '1d'], ['sh'], 'Entrypoint: sleep 1d → sh'],
    ['constraints', ['a', 'b'], ['b', 'a'], 'Constraints: a, b → b, a'],
    ['Resources.Limits.MemoryBytes', 2 ** 28, 2 ** 30, 'Memory limit: 256 MiB → 1 GiB'],
    ['resources.memoryLimitBytes', 2 ** 30, 2 ** 30 + 1, 'Memory limit: 1073741824 → 1073741825'],
    ['Resources.Limits.NanoCPUs', 5e8, 2e9, 'CPU limit: 0.5 → 2'],
    ['UpdateConfig.Delay', 5e9, 1e10, 'UpdateConfig.Delay: 5s → 10s'],
    ['Replicas', 0, 1, 'Replicas: 0 → 1'],
    ['labels', [{ key: 'myKey', value: '' }], [{ key: 'myKey', value: 'B' }], 'Labels.myKey: "" → B'],
    ['Env.DB_URL', hiddenValue, hiddenValue, 'Env.DB_URL: changed'],
    ['Env.DB_URL', null, hiddenValue, 'Env.DB_URL: added'],
    ['env', ['A', 'B'], ['B'], 'Env.A: removed'],
    ['env', redactedValue, redactedValue, 'Env: changed'],
  ])('%s, case %#', (path, old, next, expected) => {
    expect(formatLines(change(path, old, next))).toEqual([expected]);
  });

  it('shows a new image once, and its label only if nothing else explains the change', () => {
    const label = change('Labels.com.docker.stack.image', 'web:1', 'web:2');
    const platforms = change('Placement.Platforms', null, [{ OS: 'linux' }]);
    expect(formatLines(label, platforms, change('Image', pin('web:1', 'a'), pin('web:2', 'b')))).toEqual([
      'Image: web:1 → web:2',
    ]);
    expect(formatLines(label)).toHaveLength(1);
  });
});

describe('the sentence of a record', () => {
  const targets = ['web', 'db'].map((id) => ({ kind: 'SERVICE', id, name: `shop_${id}` }));
  const toRecord = (changes: Change[], fields: Partial<DescribedRecord> = {}): DescribedRecord => ({
    phase: 'OUTCOME',
    action: 'deployStack',
    outcome: 'SUCCEEDED',
    targets,
    changes,
    ...fields,
  });
  const image = change('web.Image', pin('hub:5000/web:1.4.0', 'a'), pin('hub:5000/web:1.5.0', 'b'));
  const variable = change('web.Env.MODE', hiddenValue, hiddenValue);
  const revert = ({ path, old, new: next }: Change): Change => change(path, next, old);

  it('starts with the new image, and names the registry only if the repository differs', () => {
    expect(describeRecord(toRecord([change('db.name', null, 'shop_db'), variable, image]))).toBe(
      'deployed shop (web web:1.4.0 → web:1.5.0, variable MODE changed; db created)',
    );
    expect(describeRecord(toRecord([change('db.Image', 'mysql:8', 'mariadb:11')]))).toBe(
      'deployed shop (db mysql:8 → mariadb:11)',
    );
    expect(describeRecord(toRecord([change('db.Image', 'a.test/db:8', 'b.test/db:8')]))).toBe(
      'deployed shop (db a.test/db:8 → b.test/db:8)',
    );
  });

  it('is shortened only for a row', () => {
    const long = 'x'.repeat(140);
    const record = toRecord([
      image,
      change('web.Args', ['a'], [long]),
      variable,
      change('db.Replicas', 1, 2),
    ]);
    expect(describeRecord(record)).toBe(
      'deployed shop (web web:1.4.0 → web:1.5.0, command changed; db replicas 1 → 2; 1 more)',
    );
    expect(describeRecord(record, 'full')).toContain(`command a → ${long}, variable MODE changed;`);
  });

  it('says what was rolled back, and what was not', () => {
    const describeFailed = (...changes: Change[]): string =>
      describeRecord(toRecord(changes, { outcome: 'FAILED' }));
    expect(describeFailed(image, variable, revert(image), variable)).toBe(
      'tried to deploy shop (web web:1.4.0 → web:1.5.0, variable MODE changed; rolled back)',
    );
    expect(describeFailed(image, change('db.Replicas', 1, 2), revert(image))).toBe(
      'tried to deploy shop (web web:1.4.0 → web:1.5.0, rolled back; db replicas 1 → 2)',
    );
    expect(describeFailed(change('db.name', null, 'shop_db'), change('db.listed', true, false))).toBe(
      'tried to deploy shop (db created; rolled back)',
    );
    expect(describeFailed(variable)).not.toContain('rolled back');
    expect(describeFailed(image, variable, revert(image))).not.toContain('rolled back');
  });

  it('knows from the subjects of a failure what Docker rolled back, and from the message only without them', () => {
    const describeFailure = (message: string, ...codes: string[]): string => {
      const subjects = codes.map((code) => ({ name: 'shop_web', code }));
      return describeRecord(toRecord([image], { outcome: 'FAILED', failure: { message, subjects } }));
    };
    expect(describeFailure('in any words', 'ROLLED_BACK')).toContain('rolled back');
    expect(describeFailure('shop_web was rolled back', 'UPDATE_PAUSED')).not.toContain('rolled back');
    expect(describeFailure('stack.yml:3: shop_web was rolled back: exit 1')).toContain('rolled back');
  });

  it('adds the values that its verb does not state', () => {
    const drain = toRecord([change('n.availability', 'PAUSE', 'DRAIN')], {
      action: 'drainNodes',
      targets: [{ kind: 'NODE', id: 'n', name: 'w-1' }],
    });
    expect(describeRecord(drain)).toBe('drained w-1');
    expect(describeRecord(drain, 'full')).toBe('drained w-1 (availability pause → drain)');
    const update = toRecord([change('web.replicas', 1, 2), change('web.image', 'a:1', 'a:2')], {
      action: 'updateService',
      targets: targets.slice(0, 1),
    });
    expect(describeRecord(update)).toBe('scaled shop_web from 1 to 2 tasks (image a:1 → a:2)');
  });

  it('describes a graceful drain as one change for each node', () => {
    const drain = toRecord(
      [
        change('a.availability', 'ACTIVE', 'PAUSE'),
        change('b.availability', 'PAUSE', 'DRAIN'),
        change('a.availability', 'PAUSE', 'DRAIN'),
      ],
      { action: 'drainNodes', targets: ['a', 'b'].map((id) => ({ kind: 'NODE', id, name: id })) },
    );
    expect(describeRecord(drain, 'full')).toBe(
      'drained a and b (a availability active → drain; b availability pause → drain)',
    );
  });

  it('names an install command with its settings, and as an actor', () => {
    const join = { labels: [{ key: 'pool', value: 'spot' }], availability: 'PAUSE', ephemeralMinutes: 60 };
    const record = toRecord([], {
      action: 'createEnrolment',
      targets: [{ kind: 'ENROLMENT', id: 'd25349cc5b61', name: 'd25349cc5b61' }],
      input: { hosts: 2, minutes: 10_080, join },
    });
    expect(describeRecord(record)).toBe(
      'created the install command d25349cc5b61 (joins up to 2 hosts as paused workers with pool=spot; removes them after 1 hour away; valid for 7 days)',
    );
    expect(formatActor({ kind: 'INSTALL_LINE', name: 'line:d25349cc5b61' })).toBe(
      'install command d25349cc5b61',
    );
    expect(formatActor({ kind: 'API_KEY', name: 'line:web' })).toBe('line:web');
  });

  it('does not call a decommission a drain', () => {
    const targets = [{ kind: 'NODE', id: 'a', name: 'a' }];
    const record = toRecord([change('a.availability', 'ACTIVE', 'DRAIN')], {
      action: 'decommissionNodes',
      targets,
    });
    expect(describeRecord(record, 'full')).toBe('decommissioned a (removed from the swarm)');
  });

  it('does not report a change of a target that was already as requested', () => {
    const describeJoin = (...unchanged: string[]): string => {
      const targets = ['a', 'b'].map((id) => ({
        kind: 'HOST',
        id,
        name: id,
        unchanged: unchanged.includes(id),
      }));
      return describeRecord(toRecord([], { action: 'joinHosts', targets }));
    };
    expect(describeJoin('a')).toBe('joined b to the swarm');
    expect(describeJoin('a', 'b')).toBe('asked to join a and b to the swarm, which changed nothing');
  });

  it('attributes only the discovery of a cluster to Skep', () => {
    const actor = { kind: 'EXTERNAL', name: 'external' };
    expect(formatRecordActor({ action: 'clusterDiscovered', actor })).toBe('Skep');
    expect(formatRecordActor({ action: 'nodeChanged', actor })).toBe('Someone outside Skep');
  });

  it('does not report a denial or an intent as done', () => {
    expect(
      describeRecord(toRecord([], { phase: 'DENIED', outcome: null, action: 'readLogs', targets: [] })),
    ).toBe('tried to read the logs (denied)');
    expect(describeRecord(toRecord([], { phase: 'INTENT', outcome: null }))).toBe(
      'sent a request to deploy shop',
    );
    const targets = [{ kind: 'NODE', id: 'n', name: 'a' }];
    expect(describeRecord({ action: 'rollMaintenance', phase: 'INTENT', outcome: null, targets })).toBe(
      'requested maintenance on a',
    );
  });
});

it('leaves out the id of a target that was not found', () => {
  const targets = [{ kind: 'OPERATION', id: null, name: '019b6a52-7c1e-7000-8000-0123456789ab' }];
  const record = { action: 'undoOperation', phase: 'OUTCOME', outcome: 'REFUSED', targets, changes: [] };
  expect(describeRecord(record)).toBe('tried to undo an action (refused)');
});

describe('the table of sentences', () => {
  const schema = buildSchema(readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'));
  const actions = new Set([
    ...Object.keys(schema.getMutationType()?.getFields() ?? {}),
    ...(schema.getType('AuditAction') as GraphQLEnumType).getValues().map(({ name }) => name),
  ]);
  const id = 'jd1tsyxry89dtr6wdb0txoysb';
  const node = { kind: 'NODE', id, name: 'n1' };
  const summarize = (action: string, fields: Partial<DescribedRecord>): string =>
    describeRecord({
      action,
      phase: 'OUTCOME',
      outcome: 'SUCCEEDED',
      targets: [node],
      changes: [],
      ...fields,
    });

  it('has every mutation and action of the schema, also without the name of a target', () => {
    expect([...actions]).toEqual(expect.arrayContaining(['drainNodes', 'nodeChanged']));
    const unknown = [{ kind: 'NODE', id: null, name: id }];
    for (const action of actions)
      for (const targets of action === 'sealAudit' ? [[]] : [[], unknown]) {
        const sentence = summarize(action, { outcome: 'REFUSED', targets });
        expect(sentence, action).toMatch(/^tried to [a-z]+( [\w’-]+)* \(refused\)$/);
        expect(sentence, action).not.toMatch(new RegExp(`run ${action}|${id}| (of|on|for|from|to) \\(`));
      }
  });

  it.each([
    ['QUEUED', 'is waiting to drain n1'],
    ['RUNNING', 'is draining n1'],
    ['CANCELLING', 'is draining n1 (being cancelled)'],
    ['FAILED', 'tried to drain n1'],
    ['CANCELLED', 'tried to drain n1 (cancelled)'],
    ['UNRESOLVED', 'tried to drain n1 (result unknown)'],
    // Skep 0.3.0 recorded this for a node that was drained already.
    ['SUCCEEDED', 'asked to drain n1, but no change was recorded'],
  ])('describes a drain that is %s', (outcome, expected) => {
    expect(summarize('drainNodes', { outcome })).toBe(expected);
  });

  it('inserts what a user typed as it is', () => {
    const name = "{node} $& $' {}";
    expect(summarize('createApiKey', { targets: [{ kind: 'API_KEY', id: 'k', name }] })).toBe(
      `created the API key ${name}`,
    );
    expect(summarize('updateNodeLabels', { changes: [change(`${id}.labels.myKey`, null, name)] })).toBe(
      `added the label myKey=${name} to n1`,
    );
  });

  it('describes a join with docker with its role and availability', () => {
    const changes = [change('role', null, 'MANAGER'), change('availability', null, 'DRAIN')];
    expect(summarize('nodeAdded', { phase: 'OBSERVED', outcome: null, changes })).toBe(
      'joined n1 to the swarm as a drained manager',
    );
  });

  it('names the cluster of a recovery, and not the ids of its managers', () => {
    const targets = [{ kind: 'HOST', id: 'h', name: 'n2' }];
    const changes = [change(`${id}.managers`, [id], [])];
    expect(summarize('recoverCluster', { targets, changes, clusterName: 'prod' })).toBe(
      'recovered the cluster prod from n2',
    );
  });
});
