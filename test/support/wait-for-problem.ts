// Waits for a problem to start or end.
import { until } from './until.ts';

export type ListedProblem = {
  kind: string;
  severity: string;
  what: string;
  cause: string;
  nextStep: { text: string; command: string };
};
type Server = { graphql: (query: string) => Promise<Record<string, any>> };

export const listProblems = async ({ graphql }: Server): Promise<ListedProblem[]> =>
  (await graphql('{ problems { kind severity what cause nextStep { text command } } }')).problems;

/** Ends a check of `until`, whose timeout then says what was listed instead. */
export const failWithProblems = (problems: readonly object[]): never => {
  const lines = problems.map((problem) => JSON.stringify(problem));
  throw new Error([`listed problems: ${problems.length}`, ...lines].join('\n'));
};

/** @param matches by default, the first version of the problem is returned, as a notification would have it. */
export const waitForProblem = (
  server: Server,
  kind: string,
  matches: (problem: ListedProblem) => boolean = () => true,
): Promise<ListedProblem> =>
  until(
    async () => {
      const problems = await listProblems(server);
      return (
        problems.find((problem) => problem.kind === kind && matches(problem)) ?? failWithProblems(problems)
      );
    },
    `there is a problem ${kind}`,
    120_000,
  );

export const waitForProblemToEnd = (server: Server, kind: string): Promise<unknown> =>
  until(
    async () => {
      const problems = await listProblems(server);
      return problems.every((problem) => problem.kind !== kind) || failWithProblems(problems);
    },
    `the problem ${kind} has ended`,
    90_000,
  );
