// Reads the current problems of a system and all that it ever listed, and runs their next steps as printed.
import { expect } from 'vitest';
import { queryDatabase } from './database.ts';
import type { CliRunner, CliRunResult } from './skep.ts';
import type { System } from './system.ts';
import { until } from './until.ts';
import { failWithProblems } from './wait-for-problem.ts';

type Step = { text: string; command: string | null };
export type ListedProblem = {
  id: string;
  kind: string;
  severity: string;
  subject: { name: string };
  what: string;
  cause: string;
  nextStep: Step;
  alternativeStep: Step | null;
};

export type ProblemEvent = Omit<ListedProblem, 'nextStep' | 'alternativeStep'> & { change: string };

/** Returns every change of the list, including those that lasted too briefly for a query. */
export const readProblemHistory = async (dir: string): Promise<ProblemEvent[]> => {
  const sql = `SELECT "kind", "afterJson" FROM "Event" WHERE "topic" = 'PROBLEM' ORDER BY "seq"`;
  return (await queryDatabase(dir, sql)).map((row) => {
    const { id, kind, severity, subject, what, cause } = JSON.parse(row.afterJson);
    return { change: row.kind, id, kind, severity, subject, what, cause };
  });
};

export const createProblemLog = (system: System, skep: CliRunner) => {
  /** Lists the errors and warnings, except those about this machine, which all hosts of a lab share. */
  const list = async (): Promise<ListedProblem[]> => {
    const { problems } = await system.graphql(
      '{ problems { id kind severity subject { name } what cause nextStep { text command } alternativeStep { text command } } }',
    );
    return problems.filter(
      ({ severity, kind }: ListedProblem) =>
        severity !== 'NOTE' && !['DISK_FULL', 'MEMORY_FULL'].includes(kind),
    );
  };
  const find = async (kind: string, subject?: string): Promise<ListedProblem | undefined> =>
    (await list()).find(
      (problem) => problem.kind === kind && (subject ?? problem.subject.name) === problem.subject.name,
    );
  /** The server lists a change before it has stored its event, so this waits until the two agree. */
  const history = (): Promise<ProblemEvent[]> =>
    until(async () => {
      const { problems } = await system.graphql('{ problems { id } }');
      const events = await readProblemHistory(system.dir);
      const lastChanges = new Map(events.map(({ id, change }) => [id, change]));
      const openIds = [...lastChanges].flatMap(([id, change]) => (change === 'REMOVED' ? [] : [id]));
      expect(openIds.sort()).toEqual(problems.map(({ id }: ListedProblem) => id).sort());
      return events;
    }, 'the events of the listed problems are stored');
  return {
    list,
    find,
    /** Returns the names of the subjects that are listed under the problems of this kind. */
    listSymptoms: async (kind: string): Promise<string[]> => {
      const { problems } = await system.graphql('{ problems { kind symptoms { subject { name } } } }');
      return problems
        .flatMap((problem: any) => (problem.kind === kind ? problem.symptoms : []))
        .map(({ subject }: any) => subject.name);
    },
    waitFor: (kind: string, timeoutMs = 60_000): Promise<ListedProblem> =>
      until(
        async () => {
          const problems = await list();
          return problems.find((problem) => problem.kind === kind) ?? failWithProblems(problems);
        },
        `${kind} is listed`,
        timeoutMs,
      ),
    /** A problem can be listed without its alternative step at first, and another subject can have the same kind. */
    waitForAlternative: (kind: string, subject: string): Promise<Step> =>
      until(
        async () => (await find(kind, subject))?.alternativeStep ?? failWithProblems(await list()),
        `${kind} of ${subject} has an alternative step`,
        60_000,
      ),
    /** The list can also be empty between two problems, so await those that are to come first. */
    waitForNone: (timeoutMs = 60_000): Promise<unknown> =>
      until(
        async () => {
          const problems = await list();
          return problems.length === 0 || failWithProblems(problems);
        },
        'no problem is listed',
        timeoutMs,
      ),
    history,
    /** Runs `skep` commands that are joined by `&&`, and returns the result of the last one that ran. */
    runStep: async ({ command }: Step): Promise<CliRunResult> => {
      let result: CliRunResult = { code: 0, out: '', err: '' };
      for (const line of (command ?? expect.fail('the step has no command')).split(' && ')) {
        expect(line).toMatch(/^skep /);
        if (result.code === 0) result = await skep(line.slice('skep '.length));
      }
      return result;
    },
  };
};

export type ProblemLog = ReturnType<typeof createProblemLog>;
