// Edits a stack that was deployed elsewhere, in a browser that has never seen it.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of stack files look like that.
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import {
  chooseAction,
  chooseProblemStep,
  confirmAction,
  waitForOutcome,
} from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { callDocker } from '../support/docker.ts';
import { createEngineApi, type EngineApi } from '../support/engine-api.ts';
import { hasFewRepetitions } from '../support/repetitions.ts';
import { gracefulCommand } from '../support/services.ts';
import { until } from '../support/until.ts';

const stackFile = `services:
  web:
    image: bb:1
    entrypoint: ${JSON.stringify(gracefulCommand)}
    env_file: web.env
    environment:
      MODE: \${MODE:-test}
      PASSED:
    secrets: [key]
    configs: [site]
    deploy:
      update_config: {monitor: 10ms}
      replicas: 1
  migrate:
    image: bb:1
    command: echo done
    deploy: {mode: global-job}
secrets:
  key: {file: ./key.txt}
configs:
  site: {file: ./conf/app.conf}
`;

describe.skipIf(browserSkipReason)(`editing a stack in the console${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  let engine: EngineApi;
  let editor: Locator;
  let dialog: Locator;

  const deployElsewhere = async (content: string, reason: string): Promise<void> => {
    const operation = await fixture.perform('deployStack', {
      cluster: fixture.cluster,
      stack: 'shop',
      folder: '/home/op/shop',
      files: [{ name: 'shop.yml', content }],
      attachments: [
        { path: '/home/op/shop/key.txt', content: 'secret-value' },
        { path: '/home/op/shop/conf/app.conf', content: 'listen 80' },
        { path: '/home/op/shop/web.env', content: 'FROM_FILE=1' },
      ],
      variables: [
        { name: 'MODE', value: 'live' },
        { name: 'PASSED', value: 'through' },
      ],
      resolveImage: 'NEVER',
      reason,
    });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  };
  const readSpec = async (name = 'shop_web'): Promise<any> => (await engine.get(`/services/${name}`)).Spec;
  const openEditor = (stack = 'shop'): Promise<void> =>
    fixture.goto(`/deploy/${fixture.cluster}?name=${stack}`);
  const findStep = (name: string): Locator => fixture.page.locator(`[data-step="${name}"]`);

  const setReplicas = async (count: number, service = 'shop_web'): Promise<void> => {
    const { keyboard } = fixture.page;
    await editor.getByText('replicas').first().click();
    await keyboard.press('End');
    await keyboard.press('Backspace');
    await keyboard.type(String(count));
    await findStep(service)
      .getByText(new RegExp(`deploy.replicas: \\d+ → ${count}$`))
      .waitFor();
  };
  const deploy = async (reason: string): Promise<void> => {
    await fixture.page.getByRole('button', { name: 'Deploy', exact: true }).click();
    await confirmAction(dialog, 'Deploy', reason);
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  };
  const expectAccessible = async (): Promise<void> => expect(await findViolations(fixture.page)).toEqual([]);

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 1 });
    engine = createEngineApi(at(fixture.system.members, 0).host);
    editor = fixture.page.getByRole('textbox', { name: 'Stack file' });
    dialog = fixture.page.getByRole('dialog');
    await deployElsewhere(stackFile, 'first release');
  });
  afterAll(() => fixture?.stop());

  it('takes four clicks and no upload to change one line, and changes nothing else', async () => {
    const { page } = fixture;
    const before = await readSpec();
    await fixture.goto('/');
    // As when a text field gets the focus, placing the cursor in the editor does not count.
    await page.evaluate(
      `globalThis.clicks = 0; addEventListener('click', ({ target }) => { if (!target.closest('.cm-content')) clicks += 1; }, true)`,
    );
    await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Stacks' }).click();
    await page.getByRole('link', { name: 'Edit shop' }).click();
    await setReplicas(2);
    await findStep('shop_web').getByText('No running task is affected.').waitFor();
    expect(await editor.locator('.changed').allTextContents()).toEqual(['      replicas: 2']);
    const getColour = (text: string): Promise<string> =>
      editor
        .getByText(text)
        .first()
        .evaluate((element) => getComputedStyle(element).color);
    const colours = await Promise.all(['image', '"sh"', 'bb:1'].map(getColour));
    expect(new Set(colours).size).toBe(3);
    expect(await page.getByRole('textbox', { name: 'MODE' }).inputValue()).toBe('live');
    for (const path of ['key.txt', 'conf/app.conf', 'web.env'])
      await page.locator(`[data-reference="${path}"]`).getByText('Unchanged').waitFor();
    // At this width, the file scrolls sideways.
    await page.setViewportSize({ width: 390, height: 844 });
    await expectAccessible();
    await page.setViewportSize({ width: 1400, height: 900 });
    await expectAccessible();
    await deploy('more visitors');
    expect(await page.evaluate('clicks')).toBe(4);
    const { Mode, TaskTemplate } = await readSpec();
    expect(Mode.Replicated.Replicas).toBe(2);
    const { Secrets, Configs } = before.TaskTemplate.ContainerSpec;
    const Env = ['FROM_FILE=1', 'MODE=live', 'PASSED=through'];
    expect(TaskTemplate.ContainerSpec).toMatchObject({ Secrets, Configs, Env });
  });

  it('warns of a variable that falls back, takes a file by its name, and runs a job again', async () => {
    const { page } = fixture;
    await openEditor();
    await page.getByText(/The files of version 2/).waitFor();
    await page.getByRole('textbox', { name: 'MODE' }).fill('');
    await page.getByText('Not set, so the default applies: test. It had a value before.').waitFor();
    await page.getByRole('textbox', { name: 'MODE' }).fill('live');
    await page
      .getByLabel('Add files')
      .setInputFiles({ name: 'app.conf', mimeType: 'text/plain', buffer: Buffer.from('listen 81') });
    await page.getByLabel('Run completed jobs again').check();
    await findStep('shop_migrate').getByText('The job runs again').waitFor();
    const { JobStatus } = await engine.get('/services/shop_migrate');
    await deploy('another port');
    const [{ ConfigName }] = (await readSpec()).TaskTemplate.ContainerSpec.Configs;
    expect(atob((await engine.get(`/configs/${ConfigName}`)).Spec.Data)).toBe('listen 81');
    expect((await engine.get('/services/shop_migrate')).JobStatus).not.toEqual(JobStatus);
  });

  it('stops an edit that another deployment has overtaken, also after a reload, and offers ways on', async () => {
    const { page } = fixture;
    await openEditor();
    await setReplicas(3);
    await deployElsewhere(stackFile.replace('PASSED:', 'ADDED: by-pipeline'), 'release 2');
    await page.getByText('shop changed while you were editing').waitFor();
    await page.reload();
    await page.getByRole('button', { name: 'Show changes' }).click();
    await dialog
      .locator('[data-difference="shop.yml"]')
      .getByText(/\+ +ADDED: by-pipeline/)
      .waitFor();
    await expectAccessible();
    await dialog.getByRole('button', { name: 'Close' }).click();
    const button = page.getByRole('button', { name: 'Deploy', exact: true });
    expect(await button.getAttribute('title')).toBe('First choose between version 4 and your files');
    await page.getByRole('button', { name: 'Keep my files' }).click();
    await deploy('mine after all');
    expect((await readSpec()).Mode.Replicated.Replicas).toBe(3);
  });

  it('lists the versions, and rolls back to a chosen one after showing its plan', async () => {
    const { page } = fixture;
    await page.getByRole('tab', { name: 'History' }).click();
    await page.getByRole('row', { name: /^1 Succeeded Deployed .*first release bb:1/ }).waitFor();
    await chooseAction(page, 'Actions for version 2', 'Roll back');
    await dialog
      .locator('[data-step="shop_web"]')
      .getByText(/deploy\.replicas: \d+ → 2$/)
      .waitFor();
    await expectAccessible();
    await confirmAction(dialog, 'Roll back', 'too many');
    await page.getByRole('row', { name: /^6 Succeeded Rolled back to version 2/ }).waitFor();
    expect((await readSpec()).Mode.Replicated.Replicas).toBe(2);
  });

  it('shows a change made outside the file, and the versions of that service', async () => {
    const { page, perform, cluster } = fixture;
    const scaled = await perform('scaleService', {
      cluster,
      services: [{ service: 'shop_web', replicas: 4 }],
    });
    expect(scaled).toMatchObject({ state: 'SUCCEEDED' });
    await openEditor();
    await page
      .locator('[data-overwrites="shop_web"]')
      .getByText('deploy.replicas', { exact: true })
      .waitFor();
    expect(await page.getByText(/deploy\.replicas: /).allInnerTexts()).toEqual([
      expect.stringMatching(/: 4 → \d+$/),
    ]);
    await fixture.goto(`/services/${cluster}/shop_web?tab=history`);
    await page.getByRole('row', { name: /^2 Succeeded Scaled/ }).waitFor();
    await chooseAction(page, 'Actions for version 1', 'Roll back');
    await confirmAction(dialog, 'Roll back', 'as before');
    await until(async () => (await readSpec()).Mode.Replicated.Replicas === 2, 'the service is rolled back');
  });

  it('keeps the files in the editor after an outside release was saved', async () => {
    const { page, perform, cluster, system } = fixture;
    await perform('updateService', { cluster, service: 'shop_web', hostname: 'outside' });
    await until(async () => {
      const query = `{ stackVersions(cluster: "${cluster}", stack: "shop") { cause } }`;
      return (await system.graphql(query)).stackVersions[0].cause === 'OBSERVED';
    }, 'the outside release is saved');
    await openEditor();
    await page.getByText(/The files of version 6/).waitFor();
    await page
      .locator('[data-overwrites="shop_web"]')
      .getByText(/hostname/)
      .first()
      .waitFor();
  });

  it.skipIf(hasFewRepetitions)(
    'says when the newest version is not what runs, and waits for a deployment in progress',
    async () => {
      const { page, perform, cluster } = fixture;
      const deployJob = (command: string, waitSeconds: number) => {
        const content = `services: {web: {image: "bb:1", deploy: {replicas: 0}}, job: {image: "bb:1", command: ${command}, deploy: {mode: global-job}}}`;
        return perform('deployStack', {
          cluster,
          stack: 'busy',
          files: [{ name: 'stack.yml', content }],
          resolveImage: 'NEVER',
          waitSeconds,
        });
      };
      await deployJob('echo done', 60);
      await perform('updateService', {
        cluster,
        service: 'busy_web',
        labels: [{ key: 'com.docker.stack.namespace', value: 'busy' }],
      });
      await fixture.goto(`/stacks/${cluster}/busy?tab=history`);
      await page.getByText('These services differ: busy_web.').waitFor();
      const { id } = await deployJob('sleep 9999', 0);
      await openEditor('busy');
      const blocked = page.getByTitle('Wait until the change in progress ends');
      await blocked.waitFor();
      await fixture.system.graphql('mutation($id: ID!) { cancelOperation(input: { id: $id }) { id } }', {
        id,
      });
      await blocked.waitFor({ state: 'detached' });
    },
  );

  it('asks again for a variable that is the value of a secret, instead of deploying it empty', async () => {
    const { page, perform, cluster } = fixture;
    const content =
      'services: {db: {image: "bb:1", environment: {PASS: $PASS}, deploy: {replicas: 0}}}\nsecrets: {pass: {file: pass.txt}}';
    await perform('deployStack', {
      cluster,
      stack: 'vault',
      files: [{ name: 'stack.yml', content }],
      attachments: [{ path: 'pass.txt', content: 'same-value' }],
      variables: [{ name: 'PASS', value: 'same-value' }],
      resolveImage: 'NEVER',
    });
    await openEditor('vault');
    await page.getByTitle('Enter PASS first').waitFor();
    await page.getByRole('textbox', { name: 'PASS' }).fill('same-value');
    await page.getByText('No changes').waitFor();
  });

  it('keeps a failed deployment visible after its automatic rollback, and rolls back the stack from Overview', async () => {
    const { page, goto, perform, cluster } = fixture;
    const deployCommand = (command: readonly string[], rollbackOnFailure = false) =>
      perform('deployStack', {
        cluster,
        stack: 'wiki',
        resolveImage: 'NEVER',
        rollbackOnFailure,
        files: [
          {
            name: 'stack.yml',
            content: `services: { web: { image: bb:1, entrypoint: ${JSON.stringify(command)} } }`,
          },
        ],
      });
    const crash = ['sh', '-c', 'echo no database; exit 3'];
    await deployCommand(gracefulCommand);
    await deployCommand(crash, true);
    await goto('/');
    await page.getByRole('heading', { name: '1 failed deployment' }).waitFor();
    const row = page.getByRole('row', { name: /^wiki/ });
    await row.getByText('failed; Skep restored version 1').waitFor();
    await row.getByRole('link', { name: 'wiki', exact: true }).click();
    await page.getByText('Version 2 failed; Skep restored version 1').waitFor();
    await page.locator('[data-failed-task]').getByText('no database').waitFor();
    await expectAccessible();
    await page.getByRole('link', { name: 'Edit the failed file' }).click();
    await editor.getByText('no database').waitFor();

    await deployCommand(crash);
    await goto('/');
    await chooseProblemStep(
      page.locator('[data-problem]').filter({ has: page.getByRole('link', { name: 'Show logs' }) }),
      'Roll back the stack',
    );
    await dialog.locator('.impact-summary').waitFor();
    expect(await dialog.innerText()).not.toMatch(/No running task is affected|Restarts \d|Unchanged/);
    await confirmAction(dialog, 'Roll back', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await row.getByText('rolled back').waitFor();
  });

  it('opens an export of a stack that Skep did not deploy', async () => {
    const { page, system } = fixture;
    const { host } = at(system.members, 0);
    const Labels = { 'com.docker.stack.namespace': 'blog' };
    const Image = `bb:1@sha256:${'a'.repeat(64)}`;
    await callDocker(host, 'POST', '/networks/create', { Name: 'blog_default', Driver: 'overlay', Labels });
    await callDocker(host, 'POST', '/services/create', {
      Name: 'blog_web',
      Labels: { ...Labels, 'com.docker.stack.image': 'bb:1' },
      TaskTemplate: {
        ContainerSpec: { Image, Command: gracefulCommand, Env: ['HASH=$2y$10'], Labels },
        Networks: [{ Target: 'blog_default', Aliases: ['web'] }],
      },
      Mode: { Replicated: { Replicas: 1 } },
    });
    await openEditor('blog');
    await page.getByText(/Skep has no files for this stack/).waitFor();
    await page.getByText('No changes').waitFor();
    await editor.getByText('bb:1').waitFor();
    expect(await editor.innerText()).not.toContain('sha256');
    const query = `{ exportStack(cluster: "${fixture.cluster}", stack: "blog") { content } }`;
    expect((await system.graphql(query)).exportStack.content).toContain('bb:1 # exported at sha256:aaaa');
    await setReplicas(2, 'blog_web');
    await deploy('taken over');
    const { Mode, TaskTemplate } = await readSpec('blog_web');
    expect([Mode.Replicated.Replicas, TaskTemplate.ContainerSpec.Env]).toEqual([2, ['HASH=$2y$10']]);
    expect(TaskTemplate.ContainerSpec.Image).toBe(Image);
    expect(fixture.faults).toEqual([]);
  });
});
