// Sends a request as a careful user does: a dry run first, then the change, and an override if a guard refuses it.
import { randomUUID } from 'node:crypto';
import { postGraphQL } from '../../../lab/client.ts';
import type { Permission } from '../../../shared/permissions.ts';
import { waitForOperation } from '../../support/operations.ts';
import type { Random } from '../../support/random.ts';
import { recordChanges } from './changes.ts';
import { checkEffect, checkRefusal } from './check-outcome.ts';
import { type EngineState, findNode, readEngineState } from './engine-state.ts';
import { findHeldForData, isHoldOver } from './install-command-rules.ts';
import type { MachineLab } from './lab.ts';
import { listRunningHosts } from './model.ts';
import type { Request } from './requests.ts';
import { type Outcome, outcomeFields } from './skep-state.ts';
import { requireNone } from './violation.ts';

type SendOptions = {
  /** Uses the weakest key that must work, after one that must not. */
  usesWeakKey: boolean;
  killsServer: boolean;
  /** Is called with the dry run, before anything changes. */
  onDryRun(outcome: Outcome, key: string): Promise<void>;
};

const failpoints = [
  'audit.afterIntent',
  'operation.judged',
  'command.beforeSend',
  'command.afterSend',
  'command.beforeResult',
  'operation.observed',
  'audit.beforeOutcome',
];

/** An error of the request, such as FORBIDDEN, is returned like a refusal. */
const send = async (
  { system }: MachineLab,
  key: string,
  mutation: string,
  input: object,
): Promise<Outcome> => {
  const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
  const fields = mutation === 'undoOperation' ? `operation { ${outcomeFields} }` : outcomeFields;
  const document = `mutation($input: ${type}!) { ${mutation}(input: $input) { ${fields} } }`;
  const { body } = await postGraphQL(system.server.url, key, document, {
    input: { ...input, waitSeconds: 120 },
  });
  const [error] = body.errors ?? [];
  if (error) {
    const failure = {
      code: String(error.extensions?.code),
      message: error.message,
      subjects: [],
      nextSteps: [],
    };
    return { id: '', action: mutation, state: 'REFUSED', endedAt: null, failure, guards: [], warnings: [] };
  }
  const payload = body.data?.[mutation] as Outcome & { operation?: Outcome };
  const outcome = payload.operation ?? payload;
  if (outcome.endedAt !== null) return outcome;
  await waitForOperation(system.graphql, outcome.id);
  return (
    await system.graphql(`query($id: ID!) { operation(id: $id) { ${outcomeFields} } }`, { id: outcome.id })
  ).operation;
};

export const requireEffect = async (
  { model }: MachineLab,
  effect: Request['effect'],
): Promise<EngineState> => {
  const state = await readEngineState(listRunningHosts(model), model.state);
  const held = findHeldForData(model);
  // If the effect ends a hold, the install command may already have activated that node.
  const node = held && isHoldOver(model, state, held) ? findNode(state, held.autoJoinedNodeId) : undefined;
  const nodes = {
    ...(node?.availability === 'ACTIVE' && { [node.id]: { availability: 'ACTIVE' } }),
    ...effect.nodes,
  };
  requireNone(checkEffect({ ...effect, nodes }, model.state, state));
  return state;
};

const sendWithout = async (lab: MachineLab, request: Request, missing: Permission): Promise<void> => {
  const key = await lab.getKey(request.permissions.filter((permission) => permission !== missing));
  const { state, failure } = await send(lab, key, request.mutation, request.input);
  if (state !== 'REFUSED' || !['FORBIDDEN', ...request.refusals].includes(failure?.code ?? ''))
    throw new Error(`with a key without ${missing}, it ended ${state} ${failure?.code}: ${failure?.message}`);
  await requireEffect(lab, {});
};

/** @returns the final outcome, and the key that sent it. */
export const sendRequest = async (
  lab: MachineLab,
  request: Request,
  random: Random,
  { usesWeakKey, killsServer, onDryRun }: SendOptions,
): Promise<{ outcome: Outcome; key: string }> => {
  const { mutation, permissions } = request;
  let { input, refusals } = request;
  const key = usesWeakKey ? await lab.getKey(permissions) : lab.system.server.adminKey;
  const author = lab.createAuthor(key, mutation);
  if (usesWeakKey) await sendWithout(lab, request, random.pick(permissions));

  const dryRun = await send(lab, key, mutation, { ...input, dryRun: true });
  const guards = dryRun.guards.map(({ code }) => code);
  refusals = [...refusals, ...guards.filter((code) => code === request.possibleGuard)];
  requireNone(checkRefusal(refusals, dryRun).map((violation) => `in the dry run: ${violation}`));
  await requireEffect(lab, {});
  await onDryRun(dryRun, key);
  const accepted = random.next() < 0.6 ? guards.filter((code) => code !== request.possibleGuard) : [];
  const override = [...accepted, ...(request.overrides ?? [])];
  if (override.length > 0) {
    input = { ...input, override };
    refusals = refusals.filter((code) => !override.includes(code));
  }

  // The idempotency key makes the second request wait for the operation that the restarted server resumes.
  input = { ...input, idempotencyKey: randomUUID(), reason: author.reason };
  if (killsServer)
    await lab.killServerAt(random.pick(failpoints), () => send(lab, key, mutation, input).catch(() => null));
  const outcome = await send(lab, key, mutation, input);
  requireNone(checkRefusal(refusals, outcome));
  const hasSucceeded = outcome.state === 'SUCCEEDED';
  const state = await requireEffect(lab, hasSucceeded ? request.effect : {});
  recordChanges(lab.model, state, { ...author, operationId: outcome.id });
  if (hasSucceeded) {
    request.record?.();
    await request.cleanUp?.();
  }
  return { outcome, key };
};
