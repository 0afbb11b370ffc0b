// Generates the steps for one stack. They depend only on the seed, so any subset of them can be played again.
import type { Random } from '../../support/random.ts';
import { firstRelease, type Release } from './release.ts';

const dockerChanges = ['scale', 'env', 'crash', 'label', 'remove'] as const;

/** `killAfterSteps` kills the server once the operation has begun that many steps. */
type OperationOptions = { sendsCredentials: boolean; usesWeakKey: boolean; killAfterSteps: number | null };

export type DeployStep = OperationOptions & {
  kind: 'deploy';
  release: Release;
  prune: boolean;
  rollbackOnFailure: boolean;
  rerunJobs: boolean;
  drainsFirst: boolean;
};

export type Step = { label: string } & (
  | DeployStep
  /** `choice` in [0, 1) selects one of the good versions; null is the default target. */
  | ({ kind: 'rollback'; choice: number | null; overrides: boolean } & OperationOptions)
  | { kind: 'undo'; overrides: boolean }
  | { kind: 'docker'; change: (typeof dockerChanges)[number] | 'tick'; value: number }
  | { kind: 'scale' }
  | { kind: 'concurrent'; release: Release }
  | { kind: 'toggleCredentials' }
);

type ChangeRelease = (release: Release, version: number, random: Random) => Partial<Release>;

const fix: ChangeRelease = ({ job }, webVersion) => ({
  behavior: 'good',
  webVersion,
  job: job && { ...job, fails: false },
});
const breakWith =
  (behavior: Release['behavior']): ChangeRelease =>
  (_, webVersion, random) => ({
    behavior,
    webVersion,
    failureAction: random.pick(['pause', 'pause', 'continue', 'rollback'] as const),
    parallelism: random.pick([0, 1, 1] as const),
    ...(random.below(2) === 0 && { workerVersion: webVersion }),
  });

const releaseChanges = {
  'good release': fix,
  'crashing release': breakWith('crashes'),
  'flapping release': breakWith('flaps'),
  'unhealthy release': breakWith('unhealthy'),
  'late crash': (_, version) => ({
    behavior: 'crashesLate',
    webVersion: version,
    workerVersion: version,
    parallelism: 0,
  }),
  'concurrent releases': fix,
  'new one-shots': (_, batchVersion) => ({ behavior: 'good', batchVersion }),
  'other replicas': ({ workerReplicas }) => ({ workerReplicas: (workerReplicas % 2) + 1 }),
  'drain, then new port': (_, version) => ({ behavior: 'good', gatewayPort: 100 + version }),
  'changed config': (_, version) => ({ behavior: 'good', config: `c${version}` }),
  'same file': () => ({}),
  'new worker': (_, workerVersion) => ({ workerVersion }),
  job: (release, version, random) => ({ ...fix(release, version, random), job: { version, fails: false } }),
  'failing job': (_, version) => ({ job: { version, fails: true } }),
  'no job': () => ({ job: null }),
  rename: ({ webName }, _, random) => ({
    webName: webName === 'front' ? 'edge' : 'front',
    behavior: random.pick(['good', 'good', 'crashes'] as const),
  }),
  'changed secret': (_, version) => ({ behavior: 'good', secret: `s${version}` }),
  'other image': ({ imageTag }) => ({
    behavior: 'good',
    imageTag: ((imageTag + 1) % 3) as Release['imageTag'],
  }),
} satisfies Record<string, ChangeRelease>;

type Label =
  | keyof typeof releaseChanges
  | 'rollback'
  | 'rollback --to'
  | 'undo'
  | 'docker'
  | 'tick'
  | 'scale'
  | 'saved credentials';

/** Steps are drawn without replacement, so that each stack gets nearly every kind. */
const deck: readonly Label[] = [
  ...(Object.keys(releaseChanges) as Label[]),
  ...(['good release', 'same file', 'same file', 'other image', 'docker', 'docker'] as const),
  ...(['rollback', 'rollback', 'rollback', 'rollback', 'rollback --to', 'undo', 'undo'] as const),
  ...(['new one-shots', 'docker', 'tick', 'tick', 'scale', 'rollback', 'rollback'] as const),
  'saved credentials',
];

/** @param killRatio the share of deployments and rollbacks during which the server is killed. */
export const generateSteps = (random: Random, count: number, killRatio: number): Step[] => {
  let release = firstRelease;
  let remaining: Label[] = [];
  const draw = (): Label => {
    if (remaining.length === 0) remaining = [...deck];
    return remaining.splice(random.below(remaining.length), 1)[0] ?? 'same file';
  };
  return Array.from({ length: count }, (_, index): Step => {
    const label = index === 0 ? 'good release' : draw();
    const options = {
      sendsCredentials: random.next() < 0.7,
      usesWeakKey: index > 0 && random.next() < 0.25,
      killAfterSteps: random.next() < killRatio ? random.below(8) : null,
    };
    const overrides = random.next() < 0.7;
    if (label === 'undo') return { label, kind: 'undo', overrides };
    if (label === 'saved credentials') return { label, kind: 'toggleCredentials' };
    if (label === 'scale') return { label, kind: 'scale' };
    if (label === 'tick') return { label, kind: 'docker', change: 'tick', value: index };
    if (label === 'docker')
      return { label, kind: 'docker', change: random.pick(dockerChanges), value: index };
    if (label === 'rollback' || label === 'rollback --to')
      return {
        label,
        kind: 'rollback',
        choice: label === 'rollback' ? null : random.next(),
        overrides,
        ...options,
      };
    const next = { ...release, ...(releaseChanges[label] as ChangeRelease)(release, index + 1, random) };
    // Without a new slow worker beside it, a late crash would come after the end of the deployment.
    if (label !== 'late crash') release = next;
    if (label === 'concurrent releases') return { label, kind: 'concurrent', release };
    return {
      label,
      kind: 'deploy',
      release: next,
      drainsFirst: label === 'drain, then new port',
      prune: label === 'rename' || random.next() < 0.9,
      rollbackOnFailure: random.next() < 0.3,
      rerunJobs: random.next() < 0.15,
      ...options,
    };
  });
};

export const killsServer = (step: Step): boolean => 'killAfterSteps' in step && step.killAfterSteps !== null;

/** Whether the step affects the other stacks, which then wait. */
export const isExclusive = (step: Step): boolean =>
  step.kind === 'toggleCredentials' || killsServer(step) || (step.kind === 'deploy' && step.drainsFirst);

export const describeStep = (step: Step): string => {
  const { label, kind: _, ...options } = step;
  const flags = Object.entries(options).flatMap(([name, value]) =>
    value === false || value === null ? [] : [value === true ? name : `${name}=${JSON.stringify(value)}`],
  );
  return [label, ...flags].join(' ').replaceAll('"', '');
};
