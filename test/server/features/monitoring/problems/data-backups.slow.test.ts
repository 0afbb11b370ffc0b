// Pinned services without a backup are one note, and a declared backup that stops or fails is one alarm.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { enginesLabel } from '../../../../support/engines.ts';
import { database, type PinFixture, startPinFixture, withVolume } from '../../../../support/pin-fixture.ts';
import { job, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

describe(`the backups of pinned services, on ${enginesLabel}`, () => {
  let swarm: PinFixture;

  const skep = async (line: string): Promise<void> => {
    const { code, err } = await swarm.skep(line);
    expect(code, err).toBe(0);
  };
  const waitForNote = (what: string) =>
    waitForProblem(
      swarm.system,
      'NO_DATA_BACKUP',
      (note) => note.what === `Skep knows of no backup of ${what}`,
    );

  beforeAll(async () => {
    swarm = await startPinFixture();
    const dump = service('1', {
      deploy: { labels: { 'skep.kind': 'periodic' }, restart_policy: { delay: '30m' } },
    });
    await Promise.all([
      swarm.deploy('shop', database('1'), withVolume),
      swarm.deploy('crm', database('1'), withVolume),
      swarm.deploy('unpinned', database('1'), withVolume),
      swarm.deploy('backup', { dump }, { detach: true }),
    ]);
    await Promise.all(['shop_db', 'crm_db'].map((name) => skep(`service pin ${name}`)));
  });
  afterAll(() => swarm?.system.stop());

  it('are one note, which a label ends without a restart', async () => {
    const note = await waitForNote('2 pinned services');
    expect(note).toMatchObject({ severity: 'NOTE', cause: expect.stringContaining('crm_db') });
    expect((await listProblems(swarm.system)).filter(({ kind }) => kind === note.kind)).toHaveLength(1);
    expect(await swarm.problems.list()).toEqual([]);

    const listTasks = () => Promise.all(['shop_db', 'crm_db'].map(swarm.listRunning));
    const tasks = await listTasks();
    await skep('service update --label-add skep.backup=external crm_db');
    const { nextStep } = await waitForNote('shop_db');
    await skep(nextStep.command.replace('skep ', '').replace('BACKUP_SERVICE', 'Backup_Dump'));
    await waitForProblemToEnd(swarm.system, 'NO_DATA_BACKUP');
    expect(await listTasks()).toEqual(tasks);
  });

  it('are a warning for each backup that is stopped or removed', async () => {
    await skep('service update --label-add skep.backup=dump crm_db');
    await skep('service scale backup_dump=0');
    const problems = await until(
      async () => {
        const listed = await swarm.problems.list();
        return listed.length === 2 && listed.sort((a, b) => a.what.localeCompare(b.what));
      },
      'both backups are reported',
      120_000,
    );
    const warning = { kind: 'DATA_BACKUP_STOPPED', severity: 'WARNING' };
    expect(problems).toMatchObject([
      { ...warning, subject: { name: 'crm_db' }, cause: expect.stringContaining('no such service') },
      { ...warning, subject: { name: 'shop_db' }, nextStep: { command: 'skep service scale backup_dump=1' } },
    ]);
    expect((await listProblems(swarm.system)).map(({ kind }) => kind)).not.toContain('SCHEDULE_STOPPED');
    await skep('service scale --detach backup_dump=1');
    await until(async () => !(await swarm.problems.find(warning.kind, 'shop_db')), 'the warning ends');
  });

  it('add no second alarm for a backup that fails', async () => {
    await swarm.deploy('crm', { dump: job('exit 1') }, { detach: true });
    await until(
      async () => {
        expect(await swarm.problems.list()).toMatchObject([
          { subject: { name: 'crm_dump' }, cause: expect.stringContaining('It makes the backups of crm_db') },
        ]);
        return true;
      },
      'only the job is reported',
      60_000,
    );
  });
});
