// Compares a service with its spec from a stack file, and determines whether Docker will replace its tasks.
import { isDeepStrictEqual } from 'node:util';
import { isObject, type Json } from '../../../../../shared/json.ts';
import { redactFields } from '../../../../../shared/redact.ts';
import { removePin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { toFamiliarImage } from '../../../../../stack-file/container-spec.ts';
import { imageLabel } from '../../../../../stack-file/conversion.ts';
import { diffValues } from '../../../../platform/changes.ts';
import type { Change } from '../../../../platform/events/event.ts';
import { withEngineDefaults } from '../../../../swarm/services/plan/engine-defaults.ts';
import { flattenSpec } from '../../../../swarm/services/plan/flatten-spec.ts';
import { getSpecImage } from '../../../../swarm/versions/content.ts';
import type { DeployedService } from '../stack-state.ts';
import { withOrderOf } from './list-order.ts';

/** Placement and replica count can change without replacing tasks. */
const requiresNewTasks = (before: Json, after: Json): boolean => {
  const pickTaskFields = ({ TaskTemplate, EndpointSpec }: Json): unknown => {
    const { Placement: _, ...rest } = (isObject(TaskTemplate) ? TaskTemplate : {}) as Json;
    return [rest, EndpointSpec];
  };
  return !isDeepStrictEqual(pickTaskFields(before), pickTaskFields(after));
};

/** The label outlives `docker service update --image`, so the running image must have the name and tag too. */
export const runsImageOf = (current: DeployedService | null | undefined, desired: Json): boolean => {
  const getName = (spec: ServiceSpec): string => toFamiliarImage(getSpecImage(spec).replace(/@.*/, ''));
  return (
    current != null &&
    current.spec.Labels?.[imageLabel] === (desired.Labels as Json)[imageLabel] &&
    getName(current.spec) === getName(desired)
  );
};

/**
 * If no registry was queried and the file names the same image, keeps the deployed image with its digest and
 * platforms.
 */
export const withDeployedImage = (desired: ServiceSpec, current: DeployedService | null): Json => {
  if (desired.TaskTemplate?.Placement?.Platforms != null) return desired;
  const desiredImage = String(desired.TaskTemplate?.ContainerSpec?.Image);
  const image = current?.spec.TaskTemplate?.ContainerSpec?.Image;
  const Platforms = current?.spec.TaskTemplate?.Placement?.Platforms;
  const isSame = desiredImage.includes('@') ? desiredImage === image : runsImageOf(current, desired);
  const task = desired.TaskTemplate;
  if (!image || !isSame) return desired;
  const ContainerSpec = { ...task?.ContainerSpec, Image: image };
  const Placement = { ...task?.Placement, ...(Platforms != null && { Platforms }) };
  return { ...desired, TaskTemplate: { ...task, ContainerSpec, Placement } };
};

const normalizePair = (a: Json, b: Json, networkName: (target: string) => string): [Json, Json] => {
  const first = withEngineDefaults(removePin(a), networkName);
  return [first, withOrderOf(first, withEngineDefaults(removePin(b), networkName), networkName)];
};

/** An undefined spec stands for a service that does not exist. */
export const isSameServiceSpec = (
  a: Json | undefined,
  b: Json | undefined,
  networkName: (target: string) => string = (target) => target,
): boolean => {
  if (!a || !b) return a === b;
  const [first, second] = normalizePair(a, b, networkName);
  return isDeepStrictEqual(flattenSpec(first), flattenSpec(second));
};

export type SpecDiff = { changes: Change[]; restartsTasks: boolean };

/** @param networkName resolves a network id or name to its name. */
export const diffServiceSpec = (
  current: { spec: ServiceSpec },
  desired: Json,
  networkName: (target: string) => string,
): SpecDiff => {
  const [before, after] = normalizePair(current.spec, desired, networkName);
  // The paths are flattened, so redaction needs a prefix that names the part of the spec.
  const changes = diffValues(flattenSpec(before), flattenSpec(after)).map((change) => ({
    ...redactFields({ ...change, path: `ContainerSpec.${change.path}` }),
    path: change.path,
  }));
  return { changes, restartsTasks: requiresNewTasks(before, after) };
};
