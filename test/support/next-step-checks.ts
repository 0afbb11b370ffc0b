// Collects the next steps of warnings and refusals for one caller, and checks that each can be run or says whom to ask.
import { expect } from 'vitest';
import { exitCodes } from '../../cli/exit-codes.ts';
import type { GraphQLRequester } from '../../lab/client.ts';
import { guardNames } from '../../server/operations/operation.ts';
import { capitalize } from '../../shared/wording.ts';
import type { Perform } from './perform.ts';
import type { CliRunResult } from './skep.ts';

type Step = {
  text: string;
  command: string | null;
  mutation: { name: string; input: Record<string, unknown> } | null;
  ask: string | null;
};
export type Subject = { kind: string; name: string; detail: string | null; nextStep: Step | null };
type Finding = { code: string; title: string; subjects: Subject[]; nextSteps: Step[] };
type Preview = { guards: Finding[]; warnings: Finding[]; failure: Finding | null };
export type Caller = {
  cluster: string;
  perform: Perform;
  query: GraphQLRequester;
  skep(line: string): Promise<CliRunResult>;
};
export type Request = readonly [mutation: string, input: object];

const stepFields = 'text command mutation { name input } ask';
export const findingFields = `message title subjects { kind name detail nextStep { ${stepFields} } } nextSteps { ${stepFields} }`;
export const previewFields = `guards { code: guard ${findingFields} } warnings { code ${findingFields} } failure { code hint ${findingFields} }`;

export const send = async (
  { cluster, query }: Caller,
  [mutation, input]: Request,
  selection = '',
): Promise<any> => {
  const document = `mutation($input: ${capitalize(mutation)}Input!) { ${mutation}(input: $input) { ${selection} ${previewFields} } }`;
  return (await query(document, { input: { cluster, ...input } }))[mutation];
};
export const preview = (caller: Caller, [mutation, input]: Request): Promise<Preview> =>
  send(caller, [mutation, { ...input, dryRun: true }]);

/** Changes that endanger the data of `shop_db`, or the only manager. The arguments are hostnames. */
export const listRiskyRequests = ({
  dbNode,
  manager,
  nodes,
}: {
  dbNode: string;
  manager: string;
  nodes: string[];
}): Request[] => [
  ...[false, true].flatMap((graceful): Request[] => [
    ['drainNodes', { nodes: [dbNode], graceful }],
    ['drainNodes', { nodes: [manager], graceful }],
    ['rollMaintenance', { nodes: [dbNode, manager], graceful }],
    ['decommissionNodes', { nodes: [dbNode], graceful }],
  ]),
  ['setNodeAvailability', { nodes, availability: 'DRAIN' }],
  ['promoteNodes', { nodes: [dbNode] }],
  ['updateService', { service: 'shop_db', forceUpdate: true }],
  ['updateService', { service: 'shop_db', forceUpdate: true, updateConfig: { order: 'START_FIRST' } }],
  ['scaleService', { services: [{ service: 'shop_db', replicas: 3 }] }],
];

export const collectSteps = async (caller: Caller, requests: readonly Request[]): Promise<Step[]> => {
  const steps: Step[] = [];
  for (const request of requests) {
    // Without the permission for the mutation, a request ends with an error instead of an operation.
    const result = await preview(caller, request).catch((error: Error) => {
      expect(error.message).toMatch(/FORBIDDEN/);
      return null;
    });
    for (const finding of result ? [...result.guards, ...result.warnings, result.failure ?? []].flat() : [])
      steps.push(...finding.nextSteps, ...finding.subjects.flatMap(({ nextStep }) => nextStep ?? []));
  }
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()];
};

export const listAsks = (steps: readonly Step[]): string[] =>
  [...new Set(steps.flatMap(({ ask }) => ask ?? []))].sort();

const isGuardCode = (code: string): boolean =>
  code === 'WOULD_LOSE_QUORUM' || guardNames.some((name) => name === code);

/** A safety check may refuse a step, because the caller can override that. */
const expectToRun = async ({ skep, perform }: Caller, { command, mutation }: Step): Promise<void> => {
  if (command?.startsWith('skep ')) {
    const isChange = !/^skep \w+ ls\b/.test(command);
    const { code, out, err } = await skep(`${command.slice(5)} --format json${isChange ? ' --dry-run' : ''}`);
    if (code === exitCodes.refused.code) expect(JSON.parse(out).failure.code, command).toSatisfy(isGuardCode);
    else expect(code, `${command}: ${err}`).toBe(0);
  }
  if (!mutation) return;
  const { failure } = await perform(mutation.name, { ...mutation.input, dryRun: true });
  if (failure) expect(failure.code, `${mutation.name}: ${failure.message}`).toSatisfy(isGuardCode);
};

/** A step that says whom to ask must be denied to the caller, and work for the owner. */
export const expectStepsToRun = async (
  steps: readonly Step[],
  caller: Caller,
  owner: Caller,
): Promise<void> => {
  for (const step of steps) {
    if (step.ask !== null && step.command !== null) {
      const { code, out, err } = await caller.skep(`${step.command.slice(5)} --dry-run`);
      expect(code, `${step.command}: ${out}${err}`).toBe(exitCodes.denied.code);
    }
    await expectToRun(step.ask === null ? caller : owner, step);
  }
};
