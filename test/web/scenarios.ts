// What operators do with the console from beginning to end. Each story is played with either hand: the same buttons.
import { expect } from 'vitest';
import { downloadFile } from '../support/download.ts';
import type { InputDevice } from '../support/hands.ts';
import { until } from '../support/until.ts';

const dialogOf = ({ page }: InputDevice) => page.getByRole('dialog');

/** Says why in the dialog that is open, and does it. */
const confirm = async (hand: InputDevice, title: string, reason: string): Promise<void> => {
  const dialog = dialogOf(hand);
  await hand.type(dialog.getByRole('textbox', { name: 'Reason' }), reason);
  await hand.press(dialog.getByRole('button', { name: title, exact: true }));
  await dialog.waitFor({ state: 'detached' });
};

const open = (hand: InputDevice, name: string): Promise<void> =>
  hand.press(hand.page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name, exact: true }));

/** From an empty server. @param paste runs the line on each host */
export const formSwarm = async (
  hand: InputDevice,
  { hosts, paste }: { hosts: number; paste: (line: string) => Promise<unknown> },
): Promise<void> => {
  const { page } = hand;
  await hand.press(page.getByRole('link', { name: 'Add a host' }));
  await hand.type(page.getByLabel('Number of machines'), String(hosts));
  await hand.press(page.getByRole('button', { name: 'Create the line' }));
  await paste(await page.getByLabel('line to run').inputValue());
  await page.getByRole('heading', { name: / are here$/ }).waitFor();
  await page.locator('.checks').waitFor();
  await hand.press(page.getByRole('button', { name: 'Create a swarm' }));
  await confirm(hand, 'Create swarm', 'our first');
  await page.getByText('Done.', { exact: true }).waitFor();
  await open(hand, 'Overview');
  await page.getByText(`${hosts} of ${hosts} up`).waitFor();
  await page.getByText('One can fail, and the cluster still takes changes.').waitFor();
};

/** Each task counts, and its last line says how far it came. */
const stackFile = (stack: string, replicas: number): string => `services:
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

export const deployAndRollBack = async (hand: InputDevice, stack: string): Promise<void> => {
  const { page } = hand;
  const editor = page.getByRole('textbox', { name: 'Stack file' });
  const step = (action: string) => page.locator(`[data-step="${stack}_web"][data-action="${action}"]`);
  const deploy = async (): Promise<void> => {
    await hand.press(page.getByRole('button', { name: 'Deploy', exact: true }));
    await confirm(hand, 'Deploy', 'release');
  };
  await open(hand, 'Stacks');
  await hand.press(page.getByRole('link', { name: 'Deploy a stack' }));
  await hand.type(page.getByRole('textbox', { name: 'Name' }), stack);
  await hand.type(editor, stackFile(stack, 3));
  await step('CREATE').waitFor();
  await deploy();
  await page.getByText('3 tasks are running.').waitFor();
  await hand.press(page.getByRole('link', { name: 'Deploy again' }));
  await hand.type(editor, stackFile(stack, 2));
  await step('UPDATE').waitFor();
  await deploy();
  await page.getByText('2 tasks are running.').waitFor();
  await hand.press(page.getByRole('button', { name: 'More actions' }));
  await hand.press(page.getByRole('menuitem', { name: /^Roll back/ }));
  await confirm(hand, 'Roll back', 'it was worse');
  await page.getByText('3 tasks are running.').waitFor();
};

/** Lines that do not follow on those before them, in what was downloaded of tasks that count; and how many tasks ended. */
const readCounts = (text: string): { gaps: string[]; ended: number } => {
  /** How far each has counted. Of one place there can be two: the new task starts while the old one still writes. */
  const counts = new Map<string, number[]>();
  const gaps: string[] = [];
  let ended = 0;
  for (const line of text.trim().split('\n')) {
    const [, task = '', end, number] = /^\S+ (\S+) (ended after )?(\d+)$/.exec(line) ?? [];
    const count = Number(number);
    const own = counts.get(task);
    const at = own?.indexOf(end ? count : count - 1) ?? -1;
    // Only the last lines of each task were asked for.
    if (!own) counts.set(task, [count]);
    else if (end && at >= 0) own.splice(at, 1);
    else if (at >= 0) own[at] = count;
    else if (count === 1) own.push(count);
    else gaps.push(line);
    if (end) ended += 1;
  }
  return { gaps, ended };
};

/** @param drain somebody else drains the node of a task that is read; both names come back */
export const readLogsWhileDrained = async (
  hand: InputDevice,
  drain: () => Promise<string>,
): Promise<void> => {
  const { page } = hand;
  await hand.press(page.getByRole('tab', { name: 'Logs' }));
  await page.locator('.log .line').nth(5).waitFor();
  const node = await drain();
  await page
    .getByText(new RegExp(`moved from ${node} to `))
    .first()
    .waitFor();
  const seen = Number(await page.locator('[data-lines]').getAttribute('data-lines'));
  await until(
    async () => Number(await page.locator('[data-lines]').getAttribute('data-lines')) > seen + 5,
    'it goes on',
  );
  const text = await downloadFile(page, () =>
    hand.press(page.getByRole('button', { name: 'Download these lines' })),
  );
  const { gaps, ended } = readCounts(text);
  expect(gaps).toEqual([]);
  expect(ended).toBeGreaterThan(0);
};

/** From the overview. @returns after how many clicks */
export const giveTasksBack = async (hand: InputDevice, service: string): Promise<number> => {
  const { page } = hand;
  const problem = page.locator('[data-problem=TASKS_MISSING]').filter({ hasText: service });
  await open(hand, 'Overview');
  hand.count();
  await page.getByRole('heading', { level: 1, name: /problem/ }).waitFor();
  await problem.getByText('relabel after disk swap').waitFor();
  await hand.press(problem.getByRole('button', { name: 'Add the label again' }));
  await confirm(hand, 'Add the label again', `${service} has no node`);
  const clicks = hand.count();
  await problem.waitFor({ state: 'detached' });
  return clicks;
};
