// Follows the rows that the user wants to keep, and compares their place with what Skep says.
import { expect } from 'vitest';
import type { Random } from '../../support/random.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type Lab, readRows, service, volume, writeRow } from './lab.ts';

export type Model = {
  lab: Lab;
  random: Random;
  /** The host with all rows that were not given up. Null if the place of the next task becomes that host. */
  home: Member | null;
  rows: string[];
  /** The host of the running task. */
  writer: Member | null;
  /** The host to which the service last wrote instead of its home, until it returns or the user accepts that. */
  substitute: Member | null;
  failed: Member | null;
  hasGivenUpData: boolean;
  isStopped: boolean;
  isPinned: boolean;
  /** The host that a constraint of the service names. */
  constrainedTo: Member | null;
};

type DataProblem = {
  kind: string;
  cause: string;
  nextStep: { command: string };
  alternativeStep: { command: string };
};
type ServiceData = { hostname: string; movedTo: string | null };

export const getHostname = (member: Member | null): string => member?.host.hostname ?? 'none';

export const readSkepState = async ({
  system,
}: Lab): Promise<{ data: ServiceData[]; problems: DataProblem[] }> => {
  const result = await system.graphql(
    `{ service(id: "${service}") { data { hostname movedTo } } problems { kind cause nextStep { command } alternativeStep { command } } }`,
  );
  const isAboutData = ({ kind }: DataProblem): boolean =>
    kind === 'DATA_LEFT_BEHIND' || kind === 'STALE_DATA';
  return { data: result.service.data, problems: result.problems.filter(isAboutData) };
};

export const listStaleHostnames = async ({ system }: Lab): Promise<string[]> => {
  const { volumes } = await system.graphql('{ volumes { items { hostname isStale } } }');
  return volumes.items.flatMap(({ hostname, isStale }: { hostname: string; isStale: boolean }) =>
    isStale ? hostname : [],
  );
};

/** Writes a row wherever the engines run the task, and checks that the home still has every row. */
export const writeNextRow = async (model: Model, row: string): Promise<void> => {
  const { lab, failed } = model;
  const isWaiting = failed !== null && failed === (model.isPinned ? model.home : model.constrainedTo);
  const [writer = null] = await lab.waitForTasks(model.isStopped || isWaiting ? 0 : 1, failed);
  model.writer = writer;
  model.hasGivenUpData ||= !model.home && model.rows.length > 0;
  if (writer) {
    if (!model.home) [model.home, model.rows] = [writer, readRows(writer)];
    writeRow(writer, row);
    if (writer === model.home) model.rows.push(row);
    model.substitute = writer === model.home ? null : writer;
  }
  if (model.isPinned)
    expect(getHostname(model.substitute), 'a pinned service has left its data').toBe('none');
  if (model.home && model.home !== failed) expect(readRows(model.home)).toEqual(model.rows);
};

const checkProblems = async ({ lab, home, writer, substitute }: Model): Promise<void> => {
  const { data, problems } = await readSkepState(lab);
  const moves = data.filter(({ movedTo }) => movedTo !== null);
  expect(data.map(({ hostname }) => hostname)).toContain(getHostname(home));
  if (!substitute) return expect([...moves, ...problems]).toEqual([]);
  if (!writer) {
    // `Service.data` omits stale copies, which the list of volumes has.
    const named = [
      ...data.flatMap(({ hostname, movedTo }) => [hostname, movedTo]),
      ...(await listStaleHostnames(lab)),
    ];
    return expect(named).toContain(getHostname(substitute));
  }
  expect(moves).toEqual([{ hostname: getHostname(home), movedTo: getHostname(writer) }]);
  expect(problems).toHaveLength(1);
  expect(problems[0]?.cause).toContain(getHostname(home));
  expect(problems[0]?.cause).toContain(`What it writes now stays on ${getHostname(writer)}`);
  // A task on a stale copy is reported at once. The step to give up the data follows when its move is recorded.
  expect(problems[0]?.alternativeStep?.command).toContain('accept-move');
};

/** Only a pin to the home passes, and the refusal of any other names the home or the stale copy. */
const checkPins = async ({ lab, home, substitute, constrainedTo }: Model): Promise<void> => {
  for (const worker of constrainedTo ? [constrainedTo] : lab.workers) {
    if (worker === substitute) continue;
    const outcome = await lab.perform('pinService', { service, hosts: [getHostname(worker)], dryRun: true });
    const refusal = new RegExp(
      `(its data: volume ${volume} on ${getHostname(home)}|outdated volume ${volume} on ${getHostname(worker)})$`,
    );
    expect(outcome, `a pin to ${getHostname(worker)}: ${JSON.stringify(outcome)}`).toMatchObject(
      worker === home
        ? { state: 'SUCCEEDED' }
        : { guards: [{ guard: 'LOCAL_DATA', message: expect.stringMatching(refusal) }] },
    );
  }
};

export const checkSkep = async (model: Model): Promise<void> => {
  await until(() => checkProblems(model).then(() => true), 'Skep names the places of the data', 30_000, 100);
  await checkPins(model);
};
