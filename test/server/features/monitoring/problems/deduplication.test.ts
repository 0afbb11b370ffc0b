// A machine that fails is listed once, and no longer when it is back, though its agent sees that a moment after the managers.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createProblemTracker } from '../../../../../server/features/monitoring/problems/lifecycle.ts';
import type { LinkedFinding } from '../../../../../server/features/monitoring/problems/link-causes.ts';
import { getProblemId, type Problem } from '../../../../../server/features/monitoring/problems/problem.ts';
import { nextStep } from '../../../../../server/platform/next-step.ts';
import { at } from '../../../../support/at.ts';
import { type EngineInterceptor, startEngineInterceptor } from '../../../../support/engine-interceptor.ts';
import { engines } from '../../../../support/engines.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const doors = new Map<string, EngineInterceptor>();
let system: System;
beforeAll(async () => {
  system = await startSystem({
    engines,
    hosts: 2,
    resolveAgentUrl: async (url, host) => {
      doors.set(host.hostname, await startEngineInterceptor(host));
      return url;
    },
    agentEnv: ({ hostname }) => ({ SKEP_AGENT_DOCKER_SOCKET: doors.get(hostname)?.path }),
  });
  await system.formSwarm();
});
afterAll(async () => {
  await system?.stop();
  for (const interceptor of doors.values()) interceptor.close();
});

const listed = async (): Promise<string[]> => {
  const { problems } = await system.graphql('{ problems { kind severity } }');
  return problems
    .filter(({ severity }: { severity: string }) => severity !== 'NOTE')
    .map(({ kind }: { kind: string }) => kind);
};

it('reports that a node is down, but not that its engine is down once the node is back', async () => {
  const { host } = at(system.members, 1);
  await host.kill9();
  const down = system.now().getTime();
  await until(async () => (await listed()).includes('NODE_DOWN'), 'the node is listed', 60_000);
  // By then its engine would be a problem of its own.
  await until(() => system.now().getTime() - down > 60_000, 'it has been away for a minute', 90_000);
  expect(await listed()).toEqual(['NODE_DOWN']);
  let goOn = (): void => undefined;
  const isSeen = new Promise<void>((resolve) => {
    goOn = resolve;
  });
  const hold = (): void =>
    doors.get(host.hostname)?.before(/^GET \S*\/info/, () => {
      hold();
      return isSeen;
    });
  hold();
  // The agent is held for an unknown time, which must not use up the grace period.
  const after = await system.withFrozenClock(async () => {
    await host.start();
    return until(async () => {
      const kinds = await listed();
      return kinds.includes('NODE_DOWN') ? null : kinds;
    }, 'the node is back');
  });
  goOn();
  expect(after).toEqual([]);
}, 240_000);

it('covers a problem for a whole grace period after its cover ends, however long ago the last refresh was', async () => {
  const track = createProblemTracker();
  const base = {
    clusterId: null,
    since: null,
    severity: 'ERROR',
    what: '',
    cause: '',
    next: nextStep('', ''),
  } as const;
  const nodeDown = {
    ...base,
    kind: 'NODE_DOWN',
    subject: { kind: 'NODE', id: 'n', name: 'n' },
    graceMs: 0,
  } as const;
  const engineDown = {
    ...base,
    kind: 'ENGINE_DOWN',
    subject: { kind: 'HOST', id: 'h', name: 'h' },
    graceMs: 10_000,
    coveredBy: getProblemId(nodeDown),
  } as const;
  let open = new Map<string, Problem>();
  const listAt = async (seconds: number, findings: LinkedFinding[]): Promise<string[]> => {
    const now = new Date(seconds * 1000);
    ({ problems: open } = await track(findings, {
      open,
      now,
      startedAt: new Date(0),
      isUnobservable: () => false,
    }));
    return [...open.values()].filter(({ isCovered }) => !isCovered).map(({ kind }) => kind);
  };
  await listAt(0, [nodeDown, engineDown]);
  expect(await listAt(20, [nodeDown, engineDown])).toEqual(['NODE_DOWN']);
  expect(await listAt(30, [engineDown])).toEqual([]);
  expect(await listAt(39, [engineDown])).toEqual([]);
  expect(await listAt(40, [engineDown])).toEqual(['ENGINE_DOWN']);
});
