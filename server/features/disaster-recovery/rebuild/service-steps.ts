// Plans the services of the new cluster.

import { formatNames } from '../../../../shared/format-names.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { getSpecImage } from '../../../swarm/versions/content.ts';
import { createNetworkNameResolver } from '../../deploy/stacks/stack-state.ts';
import { withNetworkNames } from '../../deploy/stacks/version-content.ts';
import type { LostService } from '../recovery/lost-state.ts';
import { type RebuildContext, replaceIds } from './context.ts';
import type { GetSourceState, RebuildPlace } from './data-places.ts';
import type { RebuildDeps } from './deps.ts';
import { listPinnedHostIds } from './pins.ts';
import { type Placement, placeService } from './place-service.ts';
import { createPlanPart, notRestored, type PlanPart, type RebuildStep } from './step.ts';

export const listServicesToCreate = ({ lost, newIds, options }: RebuildContext): LostService[] =>
  lost.services.filter(
    ({ id, name, obstacle }) => !newIds.has(id) && obstacle === null && !options.skip.includes(name),
  );

const toEnvInput = (variable: string) => {
  const index = variable.indexOf('=');
  return index === -1
    ? { name: variable, unset: true }
    : { name: variable.slice(0, index), value: variable.slice(index + 1) };
};

const toServiceStep = (
  { into, newIds }: RebuildContext,
  name: string,
  oldSpec: ServiceSpec,
  { constraints, pinned }: Placement,
): RebuildStep => {
  const spec = replaceIds<ServiceSpec>(JSON.stringify(oldSpec), newIds);
  const { Env, ...ContainerSpec } = spec.TaskTemplate?.ContainerSpec ?? {};
  const Placement = {
    ...spec.TaskTemplate?.Placement,
    Constraints: constraints.length > 0 ? constraints : undefined,
  };
  return {
    stage: 'services',
    key: `service:${name}`,
    kind: 'SERVICE',
    name: `create service ${name}`,
    mutation: 'createService',
    pin: { clusterId: into.id, serviceName: name, hostIds: pinned.map(({ id }) => id) },
    input: {
      cluster: into.id,
      name,
      image: getSpecImage(spec),
      // The tag may name a newer image by now.
      resolveImage: false,
      env: Env?.map(toEnvInput),
      spec: JSON.parse(
        JSON.stringify({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec, Placement } }),
      ),
    },
  };
};

const warnAboutPlacement = (name: string, { added, removed, abandoned }: Placement): Warning[] => {
  const changes = [
    ...(added.length > 0 ? [`gets the constraint ${added.join(', ')}`] : []),
    ...(removed.length > 0 ? [`loses the constraint ${removed.join(', ')}`] : []),
  ];
  const warnings = {
    PLACEMENT_CHANGED:
      changes.length > 0 && `${name} ${changes.join(' and ')}; change its stack file too, if it has one`,
    LOCAL_DATA: abandoned.length > 0 && `${name} starts without the ${formatNames(abandoned)}`,
  };
  return Object.entries(warnings).flatMap(([code, message]) =>
    message ? [{ code: code as keyof typeof warnings, message, target: name }] : [],
  );
};

/** The warning has no target, because a pin needs no change of the stack file and pauses no sync. */
const warnAboutPin = (name: string, before: readonly string[], { pinned }: Placement): Warning[] => {
  if (pinned.length === before.length && pinned.every(({ id }) => before.includes(id))) return [];
  const change =
    pinned.length > 0 ? `is pinned to ${formatNames(pinned.map((host) => host.name))}` : 'loses its pin';
  return [{ code: 'PIN_CHANGED', message: `${name} ${change}`, target: null }];
};

const listLeftOut = ({ lost, newIds, options, current }: RebuildContext): Warning[] =>
  lost.services.flatMap(({ id, name, obstacle, runningTasks }) => {
    const existing = current.services.find((service) => service.id === newIds.get(id));
    if (existing?.runningTasks === 0 && runningTasks > 0)
      return [
        notRestored(
          `${name} exists, but has no running task; see why: skep service ps ${quoteForShell(name)}`,
        ),
      ];
    const reason = options.skip.includes(name) ? 'it is skipped' : obstacle;
    return existing || reason === null ? [] : [notRestored(`${name} is not created, because ${reason}`)];
  });

export const planServices = async (
  deps: RebuildDeps,
  context: RebuildContext,
  placesByService: ReadonlyMap<LostService, readonly RebuildPlace[]>,
  getState: GetSourceState,
): Promise<PlanPart> => {
  const { from, lost, options } = context;
  const part = createPlanPart();
  part.warnings.push(...listLeftOut(context));
  for (const name of [
    ...options.skip,
    ...options.startEmpty,
    ...options.placements.map(({ service }) => service),
  ])
    if (!lost.services.some((service) => service.name === name))
      part.refusals.push(new Failure('NOT_FOUND', `${from.name} had no service ${name}`, 'check its name'));
  const networkName = createNetworkNameResolver(lost);
  // The predefined networks have other ids too, and no list has them.
  const toNewTarget = (target: string): string => context.newIds.get(target) ?? networkName(target);
  // Services with data start first, because the others tend to depend on them.
  const ordered = [...placesByService].sort(([, a], [, b]) => Math.sign(b.length) - Math.sign(a.length));
  await mapInSlices(ordered, ([service, places]) => {
    const pinnedHostIds = listPinnedHostIds(deps, context, service.name);
    const placement = placeService({ context, service, places, getState, pinnedHostIds });
    if (placement instanceof Failure) return void part.refusals.push(placement);
    part.steps.push(
      toServiceStep(context, service.name, withNetworkNames(service.spec, toNewTarget), placement),
    );
    part.warnings.push(
      ...warnAboutPlacement(service.name, placement),
      ...warnAboutPin(service.name, pinnedHostIds, placement),
    );
  });
  return part;
};
