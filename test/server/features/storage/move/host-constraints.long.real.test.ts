// A stack whose file ties it to a hostname: its move, and the later deployments of the unchanged file.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startOperation, waitForAgents, waitForOperation } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { mountVolume } from './fixture.ts';
import { type PausableSwarm, startPausableSwarm } from './pausable-swarm.ts';
import { hostConstraint, roleConstraint, startTiedStack } from './tied-stack.ts';

const replacing = { replaceConstraints: true };

describe('services that are tied to their host', () => {
  let swarm: PausableSwarm;
  beforeAll(async () => {
    swarm = await startPausableSwarm({});
  });
  afterAll(() => swarm?.system.stop());

  const run = async (commands: string): Promise<void> => {
    for (const command of commands.split(' && ')) {
      const { code, err } = await createAdminCli(swarm.system)(command.replace(/^skep /, ''));
      expect(code, `${command}\n${err}`).toBe(0);
    }
  };
  const findProblem = (kind: string, name: string) =>
    waitForProblem(
      swarm.system,
      kind,
      ({ what, nextStep }) => what.startsWith(name) && nextStep.text.includes(hostConstraint),
    );
  const protectData = async (): Promise<void> => {
    await run('skep swarm update --protect-data');
    onTestFinished(() => run('skep swarm update --no-protect-data'));
  };

  it('names the line that keeps them down after a deployment of the unchanged file', async () => {
    const stack = await startTiedStack(swarm, 'blog');
    await run('skep service move blog_app --replace-constraints');
    await stack.expectMoved();
    const { failure, warnings } = await stack.deploy(undefined, { detach: true });
    expect(failure).toBeNull();
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'PIN_CONFLICT' }));
    for (const name of stack.names) {
      const { cause, nextStep } = await findProblem('TASKS_MISSING', name);
      expect(cause).toContain(`pinned to n3, which does not meet its constraint ${hostConstraint}`);
      await run(nextStep.command);
    }
    await stack.expectMoved();
  });

  it('refuses each change that contradicts the pin in a protected cluster', async () => {
    const stack = await startTiedStack(swarm, 'shop');
    await protectData();
    await run('skep service move shop_app --replace-constraints');
    await stack.expectMoved();
    for (const { failure } of [
      await stack.deploy(),
      await swarm.perform('updateService', { service: 'shop_web', constraints: [hostConstraint] }),
      await swarm.perform('rollbackService', { service: 'shop_app' }),
    ])
      expect(failure).toMatchObject({
        code: 'PROTECTED_DATA',
        message: expect.stringContaining(hostConstraint),
      });
    expect((await stack.deploy([roleConstraint])).failure).toBeNull();
    await stack.expectMoved();
  });

  it.each(['STALE_DATA', 'PIN_DROPPED'])(
    'returns writer and reader from the stale copy by the step of %s',
    async (kind) => {
      const stack = await startTiedStack(swarm, kind.toLowerCase());
      await protectData();
      await run(`skep service move ${stack.names[0]} --replace-constraints`);
      await stack.deployWithDocker();
      await stack.expectTied();
      for (const name of stack.names) await run((await findProblem(kind, name)).nextStep.command);
      await stack.expectMoved();
      for (const ended of ['STALE_DATA', 'PIN_DROPPED', 'DATA_LEFT_BEHIND'])
        await waitForProblemToEnd(swarm.system, ended);
    },
  );

  it('returns a service that was created on the stale copy', async () => {
    await startTiedStack(swarm, 'wiki');
    await protectData();
    await run('skep service move wiki_app --replace-constraints');
    await swarm.startService('late', {
      container: { Mounts: [mountVolume('wiki_data', { ReadOnly: true })] },
      template: { Placement: { Constraints: [hostConstraint] } },
    });
    await run((await findProblem('STALE_DATA', 'late')).nextStep.command);
    expect(await swarm.listRunningHostnames('late')).toEqual(['n3']);
    for (const ended of ['STALE_DATA', 'DATA_LEFT_BEHIND']) await waitForProblemToEnd(swarm.system, ended);
  });

  it('keeps the constraints until the switch, and replaces them after it, across crashes', async () => {
    const { system } = swarm;
    const stack = await startTiedStack(swarm, 'crash');
    const crashAt = async (step: string): Promise<string> => {
      const { id, resume } = await swarm.runUntil('crash_app', step, replacing);
      await system.server.kill9();
      resume();
      await system.server.start();
      await waitForAgents(system.graphql);
      return (await waitForOperation(system.graphql, id)).state;
    };
    const { id, resume } = await swarm.runUntil('crash_app', 'move.confirmed', replacing);
    await startOperation(system.graphql, 'cancelOperation', { id, waitSeconds: 60 });
    resume();
    expect((await waitForOperation(system.graphql, id)).state).toBe('CANCELLED');
    await stack.expectTied();
    expect(await crashAt('move.reverting')).toBe('CANCELLED');
    await stack.expectTied();
    await waitForProblemToEnd(system, 'MOVE_UNFINISHED');
    expect(await crashAt('move.switched')).toBe('SUCCEEDED');
    await stack.expectMoved();
  });

  it('refuses before the stop if the caller or the agent lacks the host access of a service', async () => {
    const { system, cluster } = swarm;
    await swarm.startService('tool', {
      container: { Mounts: [mountVolume('tool')], CapabilityAdd: ['CAP_SYS_ADMIN'] },
      template: { Placement: { Constraints: [hostConstraint] } },
    });
    expect(await swarm.move('tool', replacing)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_ALLOWED' },
    });
    const mover = { cluster: undefined, name: 'mover', role: 'VIEWER', permissions: ['volume:move'] };
    const perform = createPerform(
      system.server.url,
      (await swarm.perform('createApiKey', mover)).payload.key,
    );
    expect(await perform('moveService', { cluster, service: 'tool', ...replacing })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN' },
    });
  });

  it('decommissions their node', async () => {
    const stack = await startTiedStack(swarm, 'last');
    await protectData();
    const { err } = await createAdminCli(swarm.system)('decommission n2 --move-data');
    expect(err).toContain(`last_web has the constraint ${hostConstraint}`);
    expect(err).toContain('--replace-constraints');
    await run('skep decommission n2 --move-data --replace-constraints');
    await stack.expectMoved();
  });
});
