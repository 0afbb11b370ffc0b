// Reads what Skep says about hosts, nodes, problems and operations.
import type { GraphQLRequester } from '../../../lab/client.ts';

export type NextStep = { text: string; command: string | null; ask: string | null };
export type Subject = { kind: string; subjectId: string | null; name: string };
type Finding = {
  code: string;
  message: string;
  subjects: (Subject & { nextStep: NextStep | null })[];
  nextSteps: NextStep[];
};
export type Outcome = {
  id: string;
  action: string;
  state: string;
  endedAt: string | null;
  failure: Finding | null;
  guards: Finding[];
  warnings: Finding[];
};
export type Problem = {
  id: string;
  kind: string;
  severity: string;
  what: string;
  cause: string;
  subject: Subject;
  symptoms: { subject: Subject }[];
  nextStep: NextStep;
  alternativeStep: NextStep | null;
};
export type SkepState = {
  hosts: Record<string, any>[];
  removedHosts: { hostId: string }[];
  nodes: Record<string, any>[];
  problems: Problem[];
};

const stepFields = 'text command ask';
const subjectFields = 'kind subjectId name';
const findingFields = `message subjects { ${subjectFields} nextStep { ${stepFields} } } nextSteps { ${stepFields} }`;
const settingFields = 'role availability labels { key value }';

export const outcomeFields = `id action state endedAt failure { code ${findingFields} } guards { code: guard ${findingFields} } warnings { code ${findingFields} }`;

const stateQuery = `{
  hosts(first: 100) { edges { node {
    id name hostname status isEphemeral retiredAt replaces { id } node { id } swarm { nodeId membership }
    memberships { nodeId leftAt ${settingFields} }
  } } }
  removedHosts { hostId }
  nodes(first: 100) { edges { node { id hostname status { state } host { id } ${settingFields} } } }
  problems {
    id kind severity what cause subject { ${subjectFields} } symptoms { subject { ${subjectFields} } }
    nextStep { ${stepFields} } alternativeStep { ${stepFields} }
  }
}`;

const toNodes = <T>({ edges }: { edges: { node: T }[] }): T[] => edges.map(({ node }) => node);

export const readSkepState = async (graphql: GraphQLRequester): Promise<SkepState> => {
  const { hosts, removedHosts, nodes, problems } = await graphql(stateQuery);
  return { hosts: toNodes(hosts), removedHosts, nodes: toNodes(nodes), problems };
};

/** Returns the latest operations, newest first. One step starts only a few. */
export const listRecentOutcomes = async (graphql: GraphQLRequester): Promise<Outcome[]> =>
  toNodes((await graphql(`{ operations(first: 8) { edges { node { ${outcomeFields} } } } }`)).operations);

export const formatProblem = ({ severity, kind, what, cause, nextStep }: Problem): string =>
  `${severity} ${kind}: ${what}; ${cause}. ${nextStep.text}: ${nextStep.command}`;
