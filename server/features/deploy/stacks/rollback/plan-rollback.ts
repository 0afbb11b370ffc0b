// Plans a rollback: turns a version into a stack, which the ordinary planner compares with the cluster.

import { sh } from '../../../../../shared/shell-quote.ts';
import { isPredefinedNetwork } from '../../../../../stack-file/conversion.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { getSpecImage } from '../../../../swarm/versions/content.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { formatApproveVersionCommand } from '../approvals/approve-command.ts';
import { indexByName, indexObjectsByKind } from '../by-name.ts';
import type { StackHistory } from '../history.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { diffServiceSpec } from '../plan/compare.ts';
import { warnOfRevertedRotations } from '../plan/overwrites.ts';
import { type ClusterState, type PlanStackOptions, planStack, type StackPlan } from '../plan/plan-stack.ts';
import {
  createRemoveStep,
  createStep,
  isCleanupStep,
  isServiceStep,
  type StackStep,
  type StepReason,
} from '../plan/step.ts';
import { getReferencedIds, listReferences } from '../references.ts';
import { createNetworkNameResolver, getStackLabel, type StackState } from '../stack-state.ts';
import { classifyTarget, readKindTasks } from './restored-kinds.ts';
import { selectServices } from './select-services.ts';

/** The state to restore. `number` is null if it is not a stored version. */
export type RollbackTarget = { number: number | null; content: VersionContent };

export type RollbackPlanOptions = Omit<
  PlanStackOptions,
  'prune' | 'isRollback' | 'approveCommand' | 'formerContents'
> & {
  /** Whether a caller who is limited to stacks may use the target's outside objects without an approval. */
  trustsReferences: boolean;
  /** The networks, secrets and configs to remove, unless a service still uses them. */
  removable: readonly StackStep[];
};

export const describeTarget = ({ number }: Pick<RollbackTarget, 'number'>): string =>
  number === null ? 'the earlier state' : `version ${number}`;

/**
 * Objects that exist are only referenced. Missing networks and configs are created again.
 * @throws Failure NO_PREVIOUS_SPEC if the target needs an object that cannot be restored.
 */
const toStack = (name: string, target: RollbackTarget, current: StackState): [Stack, Warning[]] => {
  const { content } = target;
  const place = { file: describeTarget(target), line: 1 };
  const services = content.services.map(({ name, spec }) => ({
    key: name,
    name,
    place,
    volumesPlace: place,
    image: getSpecImage(spec),
    spec,
  }));
  const stack: Stack = { name, services, networks: [], secrets: [], configs: [], external: [], warnings: [] };
  const live = indexObjectsByKind(current);
  const stored = indexObjectsByKind(content);
  const references = services.flatMap(({ spec }) => listReferences(spec));
  const missing: string[] = [];
  const warnings: Warning[] = [];
  for (const [label, reference] of new Map(
    references.map((item) => [`${item.kind.toLowerCase()} ${item.name}`, item]),
  )) {
    const { kind, name: key } = reference;
    if (kind === 'NETWORK' && isPredefinedNetwork(key)) continue;
    const object = { key, name: key, place };
    const found = live[kind].get(key);
    const id = reference.id ?? stored[kind].get(key)?.id ?? found?.id;
    const isReplaced = kind !== 'NETWORK' && found !== undefined && found.id !== id;
    const networkSpec = kind === 'NETWORK' && !found ? stored.NETWORK.get(key)?.spec : null;
    const config = kind === 'CONFIG' && (!found || isReplaced) ? stored.CONFIG.get(key) : null;
    if (networkSpec) stack.networks.push({ ...object, spec: networkSpec });
    else if (config?.spec && config.data !== null)
      stack.configs.push({ ...object, spec: config.spec, data: Buffer.from(config.data, 'base64') });
    // Deployments reuse the names of removed secrets for other values. One that a user created again is meant.
    else if (!found || (isReplaced && getStackLabel(found) === name)) missing.push(label);
    else {
      stack.external.push({ ...object, kind });
      const message = `the ${label} was created again since ${describeTarget(target)}, and may have another value`;
      if (isReplaced) warnings.push({ code: 'NOT_RESTORED', message, target: found.id });
    }
  }
  if (missing.length === 0) return [stack, warnings];
  throw new Failure(
    'NO_PREVIOUS_SPEC',
    `${describeTarget(target)} of ${name} needs what was removed and is not stored: ${missing.join(', ')}`,
    `deploy its stack file again, with the files that it names${target.number === null ? '' : sh`; see it: skep stack history ${name} ${target.number}`}`,
  );
};

/** A periodic service runs only if it gets new tasks. */
const withReason = (step: StackStep, reason: StepReason | undefined, current: StackState): StackStep => {
  if (!reason || !isServiceStep(step) || !step.desired || step.does === 'KEEP') return step;
  const found = current.services.find(({ id }) => id === step.id);
  const keepsTasks =
    found && !diffServiceSpec(found, step.desired, createNetworkNameResolver(current)).restartsTasks;
  return reason === 'PERIODIC_RUNS' && keepsTasks ? step : { ...step, reason: step.reason ?? reason };
};

/** The stack's networks that the target did not have. Secrets stay, so that the rejected version can return. */
export const listAddedNetworks = (
  stack: string,
  { content }: RollbackTarget,
  current: StackState,
): StackStep[] => {
  const stored = indexByName(content.networks);
  return current.networks
    .filter((network) => getStackLabel(network) === stack && !stored.has(network.name))
    .map((network) => createRemoveStep('NETWORK', network));
};

/** @throws Failure NO_PREVIOUS_SPEC, or if a read fails. */
export const planRollback = async (
  deps: StacksDeps,
  history: StackHistory,
  state: ClusterState,
  target: RollbackTarget,
  { trustsReferences, removable, ...options }: RollbackPlanOptions,
): Promise<StackPlan> => {
  const { objects, allServices } = state;
  const { clusterId, name } = history.subject;
  const tasks = await readKindTasks(deps, clusterId, objects);
  const kinds = await classifyTarget(history, target, objects, tasks);
  const { restored, leftAlone, reasons, warnings } = selectServices(target.content, objects, kinds, tasks);
  const content = { ...target.content, services: restored };
  const [stack, referenceWarnings] = toStack(name, { ...target, content }, objects);
  const plan = await planStack(
    deps,
    clusterId,
    stack,
    {
      ...options,
      // A rollback always compares config contents. Creating a missing config still requires config:write.
      mayWrite: { ...options.mayWrite, CONFIG: true },
      prune: true,
      isRollback: true,
      leftAlone,
      approveCommand: formatApproveVersionCommand(name, target.number),
      formerContents: trustsReferences ? [target.content] : [],
    },
    state,
  );
  const live = indexByName(objects.services);
  const notCreated = [...leftAlone]
    .filter((service) => !live.has(service))
    .map(
      (service): StackStep => ({
        ...createStep('SERVICE', service, null),
        does: 'KEEP',
        reason: 'JOB_LEFT_ALONE',
      }),
    );
  const ownIds = new Set(objects.services.map(({ id }) => id));
  const used = new Set([
    ...objects.services
      .filter((service) => leftAlone.has(service.name))
      .flatMap(({ spec }) => getReferencedIds(spec)),
    ...allServices
      .filter(({ id }) => !ownIds.has(id))
      .flatMap(({ networks, secrets, configs }) => [
        ...networks,
        ...[...secrets, ...configs].map(({ id }) => id),
      ]),
  ]);
  const needed = new Set(stack.external.map((object) => `${object.kind} ${object.name}`));
  const steps = [
    ...plan.steps
      .filter((step) => !isCleanupStep(step))
      .map((step) => withReason({ ...step, place: null }, reasons.get(step.name), objects)),
    ...notCreated,
    ...removable.filter((step) => !used.has(step.id ?? '') && !needed.has(`${step.kind} ${step.name}`)),
  ];
  return {
    ...plan,
    steps,
    refusal: plan.refusal && { ...plan.refusal, step: { ...plan.refusal.step, place: null } },
    warnings: [
      ...plan.warnings,
      ...referenceWarnings,
      ...warnings,
      ...warnOfRevertedRotations(steps, plan.current, null),
    ],
  };
};
