// How a service differs from what a stack file wants, and what Docker will do to its tasks for it.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { redactFields } from '../../../shared/redact.ts';
import { imageLabel } from '../../../stack-file/converting.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import { asEngineShows } from './engine-defaults.ts';
import type { PresentService } from './present.ts';

/** As a map by name, so that each variable is a change of its own. */
const readable = (spec: Json): Json => {
  const { TaskTemplate, ...rest } = spec;
  const { ContainerSpec, ...task } = (isObject(TaskTemplate) ? TaskTemplate : {}) as Json;
  const { Env, Labels, ...container } = (isObject(ContainerSpec) ? ContainerSpec : {}) as Json;
  const variables = (Array.isArray(Env) ? Env : []).map((variable: string) => [
    variable.split('=')[0],
    variable,
  ]);
  return { ...rest, ...task, ...container, ContainerLabels: Labels, Env: Object.fromEntries(variables) };
};

/** Where tasks run, and how many, is changed without new ones. */
const isOfTasks = (before: Json, after: Json): boolean => {
  const tasks = ({ TaskTemplate, EndpointSpec }: Json): unknown => {
    const { Placement: _, ...rest } = (isObject(TaskTemplate) ? TaskTemplate : {}) as Json;
    return [rest, EndpointSpec];
  };
  return !isDeepStrictEqual(tasks(before), tasks(after));
};

/**
 * Where no registry was asked, the image of the running specification stays, with its digest and platforms, as long as the
 * file says the same.
 */
export const withImageOf = (wanted: Json, present: PresentService | null): Json => {
  if (getAtPath(wanted, 'TaskTemplate.Placement.Platforms') != null) return wanted;
  const wantedImage = String(getAtPath(wanted, 'TaskTemplate.ContainerSpec.Image'));
  const image = present && getAtPath(present.spec, 'TaskTemplate.ContainerSpec.Image');
  const Platforms = present && getAtPath(present.spec, 'TaskTemplate.Placement.Platforms');
  const isSame = wantedImage.includes('@')
    ? wantedImage === image
    : present?.spec.Labels?.[imageLabel] === (wanted.Labels as Json)[imageLabel];
  const task = wanted.TaskTemplate as Json;
  if (!image || !isSame) return wanted;
  const ContainerSpec = { ...(task.ContainerSpec as Json), Image: image };
  const Placement = { ...Object(task.Placement), ...(Platforms != null && { Platforms }) };
  return { ...wanted, TaskTemplate: { ...task, ContainerSpec, Placement } };
};

export type Difference = { changes: Change[]; restartsTasks: boolean };

/** @param networkName of an id or a name */
export const differenceOf = (
  present: { spec: Json },
  wanted: Json,
  networkName: (target: string) => string,
): Difference => {
  const [before, after] = [asEngineShows(present.spec, networkName), asEngineShows(wanted, networkName)];
  // The paths are shortened, so the redaction is told which part of a spec they start in.
  const changes = diffValues(readable(before), readable(after)).map((change) => ({
    ...redactFields({ ...change, path: `ContainerSpec.${change.path}` }),
    path: change.path,
  }));
  return { changes, restartsTasks: isOfTasks(before, after) };
};
