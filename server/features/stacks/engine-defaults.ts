// A ServiceSpec as an engine shows it: with what it adds where nothing was said, and names in the place of ids.
// Without that, a service would differ from the specification that made it.

import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import {
  defaultRestartPolicy,
  defaultStopGracePeriodNs,
  defaultUpdateConfig,
} from '../../../shared/service-defaults.ts';
import { filled } from '../../../stack-file/converting.ts';

const amountsOf: Record<string, Json> = {
  Replicated: { Replicas: 1 },
  ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 },
};

const objectIn = (from: unknown, path: string): Json => {
  const found = getAtPath(from, path);
  return isObject(found) ? found : {};
};
export const listIn = (from: unknown, path: string): readonly Json[] => {
  const found = getAtPath(from, path);
  return Array.isArray(found) ? found : [];
};
const without = ({ ...from }: Record<string, unknown>, ...keys: string[]): Json => {
  for (const key of keys) delete from[key];
  return from;
};

/** Empty values say the same as none; only what is there counts. */
const tidy = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(tidy);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([key, each]) => [key, tidy(each)] as const)
      .filter(
        ([, each]) =>
          each != null && each !== '' && !(typeof each === 'object' && Object.keys(each).length === 0),
      ),
  );
};

const policyOf = (given: Json): Json =>
  Object.keys(given).length === 0
    ? defaultUpdateConfig
    : { ...defaultUpdateConfig, Parallelism: 0, ...filled(given) };

const inOrder = (list: readonly Json[]): Json[] =>
  list.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));

/** @param networkName of an id or a name */
export const asEngineShows = (spec: Json, networkName: (target: string) => string): Json => {
  const container = objectIn(spec, 'TaskTemplate.ContainerSpec');
  const [[mode, amounts] = []] = Object.entries(objectIn(spec, 'Mode'));
  const files = (kind: string): Json[] =>
    inOrder(listIn(container, `${kind}s`).map((file) => without(file, `${kind}ID`)));
  return tidy({
    ...spec,
    TaskTemplate: {
      Runtime: 'container',
      ...without(objectIn(spec, 'TaskTemplate'), 'ForceUpdate'),
      ContainerSpec: {
        StopGracePeriod: defaultStopGracePeriodNs,
        Isolation: 'default',
        ...container,
        Privileges: tidy(filled(objectIn(container, 'Privileges'))),
        // The managers have no such field.
        Mounts: listIn(container, 'Mounts').map((mount) => without(mount, 'Consistency')),
        Secrets: files('Secret'),
        Configs: files('Config'),
      },
      RestartPolicy: { ...defaultRestartPolicy, ...objectIn(spec, 'TaskTemplate.RestartPolicy') },
      Networks: listIn(spec, 'TaskTemplate.Networks').map(({ Target, ...rest }) => ({
        ...rest,
        Target: networkName(String(Target)),
      })),
    },
    Mode: mode,
    ...amountsOf[mode ?? ''],
    ...(isObject(amounts) && amounts),
    UpdateConfig: policyOf(objectIn(spec, 'UpdateConfig')),
    RollbackConfig: policyOf(objectIn(spec, 'RollbackConfig')),
    EndpointSpec: {
      Mode: 'vip',
      ...objectIn(spec, 'EndpointSpec'),
      Ports: inOrder(
        listIn(spec, 'EndpointSpec.Ports').map((port) => ({
          Protocol: 'tcp',
          PublishMode: 'ingress',
          ...port,
        })),
      ),
    },
  }) as Json;
};
