// A machine that fails is listed once, and no longer when it is back, though its agent sees that a moment after the managers.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { type EngineInterceptor, startEngineInterceptor } from '../../../support/engine-interceptor.ts';
import { engines } from '../../../support/engines.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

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
  for (const door of doors.values()) door.close();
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
  await host.start();
  const after = await until(async () => {
    const kinds = await listed();
    return kinds.includes('NODE_DOWN') ? null : kinds;
  }, 'the node is back');
  goOn();
  expect(after).toEqual([]);
}, 240_000);
