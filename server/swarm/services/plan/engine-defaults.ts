// Normalizes a ServiceSpec to the form that an engine returns: with its defaults filled in, and with names
// instead of ids. Otherwise a service would differ from the spec that created it.

import { isObject, type Json } from '../../../../shared/json.ts';
import {
  defaultRestartPolicy,
  defaultStopGracePeriodNs,
  defaultUpdateConfig,
} from '../../../../shared/service-defaults.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { omitEmpty } from '../../../../stack-file/conversion.ts';

const modeDefaults: Record<string, Json> = {
  Replicated: { Replicas: 1 },
  ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 },
};

const omit = ({ ...source }: Record<string, unknown>, ...keys: string[]): Json => {
  for (const key of keys) delete source[key];
  return source;
};

/** An empty value is equivalent to an absent one. */
const removeEmptyValues = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(removeEmptyValues);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([key, item]) => [key, removeEmptyValues(item)] as const)
      .filter(
        ([, item]) =>
          item != null && item !== '' && !(typeof item === 'object' && Object.keys(item).length === 0),
      ),
  );
};

const withUpdateDefaults = (policy: Json): Json =>
  Object.keys(policy).length === 0
    ? defaultUpdateConfig
    : { ...defaultUpdateConfig, Parallelism: 0, ...omitEmpty(policy) };

const sortByJson = (list: readonly Json[]): Json[] =>
  list.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));

/** @param networkName resolves a network id or name to its name. */
export const withEngineDefaults = (spec: ServiceSpec, networkName: (target: string) => string): Json => {
  const container = spec.TaskTemplate?.ContainerSpec ?? {};
  const [[mode, modeSettings] = []] = Object.entries(spec.Mode ?? {});
  const normalizeFiles = (kind: 'Secret' | 'Config'): Json[] =>
    sortByJson((container[`${kind}s`] ?? []).map((file) => omit(file, `${kind}ID`)));
  return removeEmptyValues({
    ...spec,
    TaskTemplate: {
      Runtime: 'container',
      ...omit(spec.TaskTemplate ?? {}, 'ForceUpdate'),
      ContainerSpec: {
        StopGracePeriod: defaultStopGracePeriodNs,
        Isolation: 'default',
        ...container,
        Privileges: removeEmptyValues(omitEmpty(container.Privileges ?? {})),
        // The managers have no such field.
        Mounts: (container.Mounts ?? []).map((mount) => omit(mount, 'Consistency')),
        Secrets: normalizeFiles('Secret'),
        Configs: normalizeFiles('Config'),
      },
      RestartPolicy: { ...defaultRestartPolicy, ...spec.TaskTemplate?.RestartPolicy },
      Networks: (spec.TaskTemplate?.Networks ?? []).map(({ Target, ...rest }) => ({
        ...rest,
        Target: networkName(String(Target)),
      })),
    },
    Mode: mode,
    ...modeDefaults[mode ?? ''],
    ...(isObject(modeSettings) && modeSettings),
    UpdateConfig: withUpdateDefaults(spec.UpdateConfig ?? {}),
    RollbackConfig: withUpdateDefaults(spec.RollbackConfig ?? {}),
    EndpointSpec: {
      Mode: 'vip',
      ...spec.EndpointSpec,
      Ports: sortByJson(
        (spec.EndpointSpec?.Ports ?? []).map((port) => ({
          Protocol: 'tcp',
          PublishMode: 'ingress',
          ...port,
        })),
      ),
    },
  }) as Json;
};
