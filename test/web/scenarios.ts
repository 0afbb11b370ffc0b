// End-to-end scenarios of operators in the console. Each one uses the same controls with either the mouse or
// the keyboard.

import { expect } from 'vitest';
import { waitForOutcome } from '../support/console-actions.ts';
import { downloadFile } from '../support/download.ts';
import type { InputDevice } from '../support/input-devices.ts';
import { until } from '../support/until.ts';

const getDialog = ({ page }: InputDevice) => page.getByRole('dialog');

/** Enters a reason in the open dialog and confirms it. */
const confirmDialog = async (device: InputDevice, title: string, reason: string): Promise<void> => {
  const dialog = getDialog(device);
  await device.type(dialog.getByRole('textbox', { name: 'Reason' }), reason);
  await device.press(dialog.getByRole('button', { name: title, exact: true }));
  await dialog.waitFor({ state: 'detached' }).catch(async (cause) => {
    throw new Error(`the dialog stays open: ${await dialog.innerText()}`, { cause });
  });
};

const openPage = (device: InputDevice, name: string): Promise<void> =>
  device.press(
    device.page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name, exact: true }),
  );

/**
 * Forms a swarm, starting from an empty server.
 * @param paste runs the install command on each host.
 */
export const formSwarm = async (
  device: InputDevice,
  { hosts, paste }: { hosts: number; paste: (line: string) => Promise<unknown> },
): Promise<void> => {
  const { page } = device;
  await device.press(page.getByRole('link', { name: 'Add a host' }));
  await device.type(page.getByLabel('Number of machines'), String(hosts));
  await device.press(page.getByRole('button', { name: 'Create install command' }));
  await paste(await page.getByLabel('install command').inputValue());
  await page.getByRole('heading', { name: / are here$/ }).waitFor();
  await page.locator('.checks').waitFor();
  await device.press(page.getByRole('button', { name: 'Create a swarm' }));
  await confirmDialog(device, 'Create swarm', 'our first');
  await page.getByText('Done.', { exact: true }).waitFor();
  await openPage(device, 'Overview');
  await page.getByText(`${hosts} of ${hosts} up`).waitFor();
  await page.getByText('One can fail, and the cluster still takes changes.').waitFor();
};

/** Each task prints a counter, and its last line reports the final value. */
const createStackFile = (stack: string, replicas: number): string => `services:
  web:
    image: bb:1
    entrypoint:
      - sh
      - -c
      - i=0; trap 'echo ended after $$i; exit' TERM; while true; do i=$$((i + 1)); echo $$i; sleep 0.2; done
    deploy:
      replicas: ${replicas}
      placement: {constraints: [node.labels.${stack}==yes]}
      update_config: {monitor: 10ms, parallelism: 0}
`;

export const deployAndRollBack = async (device: InputDevice, stack: string): Promise<void> => {
  const { page } = device;
  const editor = page.getByRole('textbox', { name: 'Stack file' });
  const getPlanStep = (action: string) => page.locator(`[data-step="${stack}_web"][data-action="${action}"]`);
  const deploy = async (): Promise<void> => {
    await device.press(page.getByRole('button', { name: 'Deploy', exact: true }));
    await confirmDialog(device, 'Deploy', 'release');
    // The tasks run before the deployment ends, and until then the next change is refused.
    expect(await waitForOutcome(getDialog(device))).toBe('SUCCEEDED');
  };
  await openPage(device, 'Stacks');
  await device.press(page.getByRole('link', { name: 'Deploy a stack' }));
  await device.type(page.getByRole('textbox', { name: 'Name' }), stack);
  await device.type(editor, createStackFile(stack, 3));
  await getPlanStep('CREATE').waitFor();
  await deploy();
  await page.getByText('3 tasks are running.', { exact: true }).waitFor();
  await device.press(page.getByRole('link', { name: 'Edit', exact: true }));
  await device.type(editor, createStackFile(stack, 2));
  await getPlanStep('UPDATE').waitFor();
  await deploy();
  await page.getByText('2 tasks are running.', { exact: true }).waitFor();
  await device.press(page.getByRole('button', { name: 'More actions' }));
  await device.press(page.getByRole('menuitem', { name: /^Roll back/ }));
  await confirmDialog(device, 'Roll back', 'it was worse');
  await page.getByText('3 tasks are running.', { exact: true }).waitFor();
};

/**
 * Checks the downloaded log of the counting tasks.
 * @returns the lines that do not continue their task's count, and the number of tasks that ended.
 */
const findCounterGaps = (text: string): { gaps: string[]; ended: number } => {
  /**
   * The current counts by task slot. A slot can have two, because the new task starts while the old one is
   * still writing.
   */
  const counts = new Map<string, number[]>();
  const gaps: string[] = [];
  let ended = 0;
  for (const line of text.trim().split('\n')) {
    const [, task = '', end, number] = /^\S+ (\S+) (ended after )?(\d+)$/.exec(line) ?? [];
    const count = Number(number);
    const taskCounts = counts.get(task);
    const index = taskCounts?.indexOf(end ? count : count - 1) ?? -1;
    // Only the last lines of each task were requested, so its first count can be any number.
    if (!taskCounts) counts.set(task, [count]);
    else if (end && index >= 0) taskCounts.splice(index, 1);
    else if (index >= 0) taskCounts[index] = count;
    else if (count === 1) taskCounts.push(count);
    else gaps.push(line);
    if (end) ended += 1;
  }
  return { gaps, ended };
};

/** @param drain drains the node of one of the tasks from outside the console, and returns the node's name. */
export const readLogsWhileDrained = async (
  device: InputDevice,
  drain: () => Promise<string>,
): Promise<void> => {
  const { page } = device;
  await device.press(page.getByRole('tab', { name: 'Logs' }));
  await page.locator('.log .line').nth(5).waitFor();
  const node = await drain();
  await page
    .getByText(new RegExp(`moved from ${node} to `))
    .first()
    .waitFor();
  const initialLineCount = Number(await page.locator('[data-lines]').getAttribute('data-lines'));
  await until(
    async () => Number(await page.locator('[data-lines]').getAttribute('data-lines')) > initialLineCount + 5,
    'it goes on',
  );
  const text = await downloadFile(page, () =>
    device.press(page.getByRole('button', { name: 'Download these lines' })),
  );
  const { gaps, ended } = findCounterGaps(text);
  expect(gaps).toEqual([]);
  expect(ended).toBeGreaterThan(0);
};

/**
 * Fixes a service without tasks, starting from the overview.
 * @returns the number of clicks.
 */
export const fixMissingTasks = async (device: InputDevice, service: string): Promise<number> => {
  const { page } = device;
  const problem = page.locator('[data-problem=TASKS_MISSING]').filter({ hasText: service });
  await openPage(device, 'Overview');
  device.count();
  await page.getByRole('heading', { level: 1, name: /problem/ }).waitFor();
  await problem.getByText('relabel after disk swap').waitFor();
  await device.press(problem.getByRole('button', { name: 'Add the label again' }));
  await confirmDialog(device, 'Add the label again', `${service} has no node`);
  const clicks = device.count();
  await problem.waitFor({ state: 'detached' });
  return clicks;
};
