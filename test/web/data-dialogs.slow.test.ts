// The dialogs about the node of a database are short, hide no risk to data, and show which way is the safe one.
import type { Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import {
  chooseAction,
  chooseProblemStep,
  confirmAction,
  getConsent,
  openOptions,
  waitForOutcome,
} from '../support/console-actions.ts';
import { type DataConsole, databaseFiles, startDataConsole } from '../support/data-console.ts';
import { callDocker, changeNode, listNodes } from '../support/docker.ts';
import { dataRisks, dialogViewport, expectConciseDialog } from '../support/node-dialog-checks.ts';
import { createPerform } from '../support/perform.ts';
import { gracefulCommand } from '../support/services.ts';
import { until } from '../support/until.ts';
import { readVolume, writeVolume } from '../support/volumes.ts';

type EngineTask = { ServiceID: string; NodeID: string; DesiredState: string; Status: { State: string } };

const monitor = {
  image: 'bb:1',
  entrypoint: gracefulCommand,
  volumes: ['/etc/localtime:/etc/localtime:ro'],
  deploy: { mode: 'global', update_config: { monitor: '10ms' } },
};

describe.skipIf(browserSkipReason)('the dialogs about the node of a database', () => {
  let lab: DataConsole;
  let dialog: Locator;

  const perform = async (mutation: string, input: object): Promise<void> =>
    expect(await lab.perform(mutation, { cluster: lab.cluster, ...input })).toMatchObject({ failure: null });
  const openNodeAction = async (title: string, { hostname } = lab.home): Promise<void> => {
    await lab.goto('/nodes');
    await lab.page.getByRole('table').getByRole('link', { name: hostname, exact: true }).click();
    await lab.page.getByRole('heading', { level: 1, name: hostname }).waitFor();
    await chooseAction(lab.page, `Actions for ${hostname}`, title);
  };
  const isRed = async (title: string): Promise<boolean> =>
    /\brisky\b/.test(
      (await dialog.getByRole('button', { name: title, exact: true }).getAttribute('class')) ?? '',
    );
  const expectSafeLook = async (title: string): Promise<void> => {
    expect(await dialog.locator('.warn, .bad').filter({ visible: true }).count()).toBe(0);
    expect(await getConsent(dialog).count()).toBe(0);
    expect(await isRed(title)).toBe(false);
  };
  const setAppDisposable = (isDisposable: boolean): Promise<void> =>
    perform('updateService', {
      service: 'shop_app',
      labels: [{ key: 'skep.disposable-volumes', value: isDisposable ? 'true' : 'false' }],
    });

  beforeAll(async () => {
    lab = await startDataConsole();
    dialog = lab.page.getByRole('dialog');
    await lab.page.setViewportSize(dialogViewport);
    const files = [{ name: 'stack.yml', content: JSON.stringify({ services: { monitor } }) }];
    await perform('deployStack', { stack: 'ops', files });
  });
  afterEach(() => expect(lab.faults).toEqual([]));
  afterAll(() => lab?.stop());

  describe.each([false, true])('with protectData: %s', (protectData) => {
    beforeAll(() => perform('updateCluster', { protectData }));

    it('a drain says that it gives up the data, and offers a maintenance', async () => {
      await openNodeAction('Drain');
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      await dialog.getByRole('checkbox', { name: `Give up the data on ${lab.home.hostname}` }).waitFor();
      expect(await isRed('Drain')).toBe(true);
      await dialog.getByText('Details', { exact: true }).click();
      await dialog.getByRole('row', { name: /^ops_monitor Unaffected/ }).waitFor();
      expect(await findViolations(lab.page)).toEqual([]);
      await dialog.getByRole('button', { name: 'Start maintenance' }).click();
      await dialog.getByRole('heading', { name: `Start maintenance of ${lab.home.hostname}?` }).waitFor();
    });

    it('a move looks safe', async () => {
      await (await lab.openService('shop_db')).getByRole('button', { name: 'Move shop_db' }).click();
      await expectConciseDialog(dialog, ['shop_db'], ['shop_db_data', 'Down for', 'ACLs']);
      await expectSafeLook('Move');
    });

    it('a decommission moves what it can, and asks before it gives up the rest', async () => {
      await openNodeAction('Decommission');
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      await dialog.getByRole('button', { name: 'Give up the data of shop_app' }).click();
      await dialog
        .getByRole('checkbox', { name: `Give up the data that stays on ${lab.home.hostname}` })
        .waitFor();
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      expect(await isRed('Decommission')).toBe(true);
    });

    it('a decommission that moves all data looks safe', async () => {
      await setAppDisposable(true);
      await until(async () => {
        const input = { nodes: [lab.home.hostname], moveData: true, dryRun: true };
        const { state, warnings } = await lab.perform('decommissionNodes', input);
        return state === 'SUCCEEDED' && !JSON.stringify(warnings).includes('DATA_STAYS');
      }, 'only the database has data on the node');
      await openNodeAction('Decommission');
      await expectConciseDialog(dialog, ['shop_db'], ['shop_db_data']);
      await expectSafeLook('Decommission');
      await setAppDisposable(false);
    });
  });

  it('the problem of a dead machine leads to its replacement, and then to the successor', async () => {
    const { system, page, home } = lab;
    await perform('pinService', { service: 'shop_db' });
    const spare = await system.enrol(await system.machines.addHost());
    await system.replaceMachine(
      at(
        system.members.filter(({ host }) => host === home),
        0,
      ),
    );
    for (const protection of ['NONE', 'DATA', 'FULL']) {
      await perform('updateCluster', { protection });
      await lab.goto('/');
      await chooseProblemStep(page.locator('[data-problem=NODE_DOWN]'), 'Replace');
      await dialog.getByRole('link', { name: 'Get an install command' }).waitFor();
      const choices = await dialog.getByRole('option').allTextContents();
      expect(choices.slice(1)).toEqual([
        spare.host.hostname,
        `${lab.other.hostname} (worker in test)`,
        `${at(system.members, 0).host.hostname} (manager in test)`,
      ]);
      await dialog.getByLabel('New host').selectOption(spare.hostId);
      await expectConciseDialog(dialog, ['shop_db'], dataRisks);
      expect(await dialog.innerText()).not.toContain('skep.pin');
    }
    await getConsent(dialog).check();
    await confirmAction(dialog, 'Replace', 'its disk has failed');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await page.getByRole('heading', { level: 1, name: spare.host.hostname }).waitFor();
    await lab.goto('/nodes');
    await page.getByRole('row', { name: `${spare.host.hostname} (host ${home.hostname})` }).waitFor();
  });
});

// Each test continues where the one before it has ended.
describe.skipIf(browserSkipReason)('a database that has left its data, and is then protected', () => {
  const newerFiles = { rows: 'three\n' };
  let lab: DataConsole;
  let dialog: Locator;

  const perform = async (mutation: string, input: object): Promise<void> =>
    expect(await lab.perform(mutation, { cluster: lab.cluster, ...input })).toMatchObject({ failure: null });
  const getProblem = (kind: string): Locator => lab.page.locator(`[data-problem=${kind}]`);
  const getCopy = ({ hostname }: LabHost): Locator =>
    dialog.getByRole('radio', { name: `The copy on ${hostname}` });
  const openCopies = async (): Promise<void> => {
    await getProblem('DATA_LEFT_BEHIND').getByRole('button', { name: 'Choose a copy' }).click();
    await dialog.getByRole('heading', { name: 'Which copy should shop_db use?' }).waitFor();
  };
  const confirm = async (title: string): Promise<void> => {
    expect(await findViolations(lab.page)).toEqual([]);
    await confirmAction(dialog, title, 'test');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  };
  const waitForDatabaseOn = (...hosts: LabHost[]): Promise<unknown> =>
    until(async () => {
      const manager = at(lab.system.members, 0).host;
      const { ID } = await callDocker<{ ID: string }>(manager, 'GET', '/services/shop_db');
      const nodes = await listNodes(manager);
      const tasks = await callDocker<EngineTask[]>(manager, 'GET', '/tasks');
      const hostnames = tasks
        .filter((task) => task.ServiceID === ID && task.DesiredState === 'running')
        .filter(({ Status }) => Status.State === 'running')
        .map(({ NodeID }) => nodes.find((node) => node.ID === NodeID)?.Description.Hostname);
      return hostnames.join() === hosts.map(({ hostname }) => hostname).join();
    }, 'the engine runs the database there');
  const leaveHome = async (): Promise<void> => {
    const nodes = [lab.home.hostname];
    await perform('updateCluster', { protection: 'NONE' });
    await perform('unpinService', { service: 'shop_db' });
    await perform('setNodeAvailability', { nodes, availability: 'PAUSE' });
    await perform('updateService', { service: 'shop_db', forceUpdate: true });
    await perform('setNodeAvailability', { nodes, availability: 'ACTIVE' });
    await waitForDatabaseOn(lab.other);
  };
  const expectBothCopies = (): void =>
    expect([lab.home, lab.other].map((host) => readVolume(host, 'shop_db_data'))).toEqual([
      databaseFiles,
      newerFiles,
    ]);

  beforeAll(async () => {
    lab = await startDataConsole();
    dialog = lab.page.getByRole('dialog');
    // Only the database may have a problem with copies.
    await perform('scaleService', { services: [{ service: 'shop_app', replicas: 0 }] });
  });
  afterEach(() => expect(lab.faults).toEqual([]));
  afterAll(() => lab?.stop());

  it('waits for the earlier copy while its node is down', async () => {
    const { system, page, home, other } = lab;
    const { agent } = at(
      system.members.filter(({ host }) => host === home),
      0,
    );
    await agent.stop();
    await home.powerOff();
    await waitForDatabaseOn(other);
    writeVolume(other, 'shop_db_data', newerFiles);
    const problem = getProblem('DATA_LEFT_BEHIND');
    const advice = problem.getByText(`When ${home.hostname} is up again`);
    await advice.waitFor({ state: 'attached' });
    expect(await advice.isVisible()).toBe(false);
    await problem.getByText(/^Details/).click();
    await advice.waitFor();
    expect(await problem.locator('.acts > .b').allInnerTexts()).toEqual(['Choose a copy']);
    await problem.getByRole('button', { name: /^Other steps/ }).click();
    expect(await problem.getByRole('menuitem').allInnerTexts()).toEqual(['Show command', 'Silence']);
    await page.keyboard.press('Escape');
    await openCopies();
    await dialog.getByRole('radio', { name: /^The copy .* size unknown.* Used until \d\d:\d\d/ }).waitFor();
    await dialog.getByRole('radio', { name: /^The copy .*: [\d.]+ \w*B Used since \d\d:\d\d/ }).waitFor();
    await dialog.getByRole('button', { name: 'Use this copy' }).click();
    await dialog.getByText('Choose a copy.').waitFor();
    await getCopy(home).press('Space');
    await dialog.getByRole('checkbox', { name: `Stop shop_db until ${home.hostname} can run it` }).check();
    await confirm('Use this copy');
    await waitForDatabaseOn();
    await home.start();
    await agent.start();
    await waitForDatabaseOn(home);
    await page.getByRole('button', { name: 'Choose a copy' }).waitFor({ state: 'detached' });
    expectBothCopies();
  });

  it('returns to the earlier copy in a protected cluster, without a checkbox', async () => {
    await leaveHome();
    await perform('updateCluster', { protection: 'DATA' });
    await lab.goto('/');
    await openCopies();
    await lab.page.keyboard.press('Space');
    expect(await getCopy(lab.home).isChecked()).toBe(true);
    await dialog.getByText(`stays in the volume shop_db_data on ${lab.other.hostname}`).waitFor();
    expect(await dialog.locator('[type=checkbox], button.risky').count()).toBe(0);
    await confirm('Use this copy');
    await waitForDatabaseOn(lab.home);
    await getProblem('DATA_LEFT_BEHIND').waitFor({ state: 'detached' });
    expectBothCopies();
  });

  it('gives up the earlier copy, which names its node, looks dangerous and is confirmed', async () => {
    await leaveHome();
    await lab.goto('/');
    await openCopies();
    await lab.page.keyboard.press('ArrowDown');
    expect(await getCopy(lab.other).isChecked()).toBe(true);
    await dialog.getByText(`gives up the copy on ${lab.home.hostname}`).waitFor();
    expect(await dialog.locator('button.risky').innerText()).toBe('Use this copy');
    await dialog.getByLabel('Type shop_db to confirm').fill('shop_db');
    await confirm('Use this copy');
    await getProblem('DATA_LEFT_BEHIND').waitFor({ state: 'detached' });
    await waitForDatabaseOn(lab.other);
    expectBothCopies();
  });

  it('raises the level DATA to FULL, which pins the database', async () => {
    const { page, other } = lab;
    await perform('scaleService', { services: [{ service: 'shop_app', replicas: 2 }] });
    await perform('updateCluster', { protection: 'DATA' });
    await lab.goto('/');
    await page.getByRole('button', { name: 'Turn on full protection' }).click();
    await dialog.locator('[data-code=PIN_ADDED]').getByText(`shop_db stays on ${other.hostname}`).waitFor();
    await dialog
      .getByRole('row', { name: /^shop_app/ })
      .locator('[data-code=UNPINNED_DATA]')
      .waitFor();
    await confirm('Turn on full protection');
    await lab.openService('shop_db');
    await page.getByText(`Pinned to ${other.hostname} automatically.`).waitFor();
    await lab.goto('/activity');
    await page
      .locator('.history summary')
      .filter({ hasText: /Cluster protection/ })
      .getByText('Pinned shop_db')
      .waitFor();
  });

  it('offers a pin, shared or disposable for the data that it does not pin', async () => {
    const problem = getProblem('UNPINNED_DATA');
    await lab.openService('shop_app');
    await problem.getByRole('button', { name: /^Pin/ }).waitFor();
    for (const kind of ['shared', 'disposable']) {
      await chooseProblemStep(problem, `Mark as ${kind}`);
      await confirm(`Mark as ${kind}`);
      await problem.waitFor({ state: 'detached' });
      const key = `skep.${kind}-volumes`;
      const { Spec } = await callDocker<{ Spec: { Labels: object } }>(
        at(lab.system.members, 0).host,
        'GET',
        '/services/shop_app',
      );
      expect(Spec.Labels).toMatchObject({ [key]: 'true', 'com.docker.stack.namespace': 'shop' });
      if (kind === 'disposable') break;
      const labels = { from: { Labels: { [key]: 'true' } }, spec: { Labels: {} } };
      await perform('updateService', {
        service: 'shop_app',
        ...labels,
        override: ['PROTECTED_DATA'],
        reason: 'test',
      });
    }
  });

  it('reports the pin and the label that it has restored after changes with docker', async () => {
    const { page, system, other } = lab;
    const manager = at(system.members, 0).host;
    await lab.openService('shop_db');
    const { ID, Version, Spec } = await callDocker<any>(manager, 'GET', '/services/shop_db');
    Spec.TaskTemplate.Placement.Constraints = ['node.role==worker'];
    await callDocker(manager, 'POST', `/services/${ID}/update?version=${Version.Index}`, Spec);
    await getProblem('PIN_NOT_IN_FILE')
      .getByText(/add the line "- node\.labels\.skep\.pin/)
      .waitFor();
    const node = (await listNodes(manager)).find(
      ({ Description }) => Description.Hostname === other.hostname,
    );
    await changeNode(manager, node?.ID ?? '', () => ({ Labels: {} }));
    await getProblem('PIN_LABEL_RESTORED')
      .getByText(/Make your tools keep the node labels/)
      .waitFor();
    expect(await findViolations(page)).toEqual([]);
    await waitForDatabaseOn(other);
  });

  it('names the stop of a service in the consent to a drain, and turns protection off', async () => {
    const { page, other, system } = lab;
    await lab.goto('/nodes');
    await page.getByRole('table').getByRole('link', { name: other.hostname, exact: true }).click();
    await openOptions(await chooseAction(page, `Actions for ${other.hostname}`, 'Drain'));
    await dialog.getByRole('checkbox', { name: /^Graceful/ }).uncheck();
    await dialog.locator('[data-code=PROTECTED_SERVICE]').waitFor();
    await dialog.getByRole('checkbox', { name: /^Override: let these services stop/ }).check();
    await dialog.getByLabel('Reason (required)').waitFor();
    await lab.goto('/');
    await chooseAction(page, 'Actions for test', 'Protection');
    await confirm('Turn off protection');
    expect((await system.graphql('{ clusters { protection } }')).clusters).toEqual([{ protection: 'NONE' }]);
  });

  it('lists only the changes with an overridden check under Overrides in Activity', async () => {
    await perform('setNodeAvailability', {
      nodes: lab.system.members.map(({ host }) => host.hostname),
      availability: 'PAUSE',
      override: ['LAST_ACTIVE_NODE'],
      reason: 'freeze',
    });
    await lab.goto('/activity');
    await lab.page.getByRole('button', { name: 'Overrides', exact: true }).click();
    await until(async () => {
      const rows = await lab.page.locator('[data-activity]').allInnerTexts();
      expect(rows[0]).toMatch(/Paused .*overrode the safety check LAST_ACTIVE_NODE/s);
      return rows.every((row) => row.includes('overrode'));
    }, 'only overrides are listed');
  });

  it('lists refusals, token rotations and what the keys of an actor did in Activity', async () => {
    const { page, system } = lab;
    const { payload } = await createPerform(system.server.url, system.server.adminKey)('createApiKey', {
      name: 'creator',
      role: 'OWNER',
    });
    const created = await createPerform(system.server.url, payload.key)('createApiKey', {
      name: 'robot',
      role: 'OWNER',
    });
    const asRobot = createPerform(system.server.url, created.payload.key);
    const [{ id: cluster }] = (await system.graphql('{ clusters { id } }')).clusters;
    await asRobot('rotateJoinToken', { cluster, role: 'WORKER' });
    await asRobot('drainNodes', { nodes: ['nosuch'] });
    const expectRows = (...patterns: RegExp[]) =>
      until(async () => {
        expect(await page.locator('[data-activity]').allInnerTexts()).toEqual(
          patterns.map((pattern) => expect.stringMatching(pattern)),
        );
        return true;
      }, 'the rows match');
    const choose = (name: string) => page.getByRole('button', { name, exact: true }).click();
    await lab.goto('/activity');
    await page.getByRole('searchbox', { name: 'Who, what or why' }).fill('creator');
    await choose('Filter by this user or key');
    await expectRows(/nosuch/, /worker join token/, /robot/);
    await choose('Token rotations');
    await expectRows(/worker join token/);
    await choose('Refused');
    await expectRows(/nosuch/);
    await page.getByRole('checkbox', { name: 'Include the keys they created' }).click();
    await expectRows();
  });
});
