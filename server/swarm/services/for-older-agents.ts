// Converts service commands for agents up to 0.1.0, which expect a fixed list of options (the wire field
// `parts`) instead of Docker's ServiceSpec.
import type { CommandBody } from '../../../protocol/commands.ts';
import type { Json } from '../../../shared/json.ts';
import { Failure } from '../../platform/failure.ts';
import { listChangedOptions, type OptionName, serviceOptions } from './options.ts';

/** The options that these agents support. Do not add newer options. */
const legacyOptions: ReadonlySet<string> = new Set<OptionName>([
  ...(['image', 'command', 'args', 'user', 'workingDirectory', 'stopGraceSeconds'] as const),
  ...(['labels', 'containerLabels', 'mounts', 'secrets', 'configs', 'capabilitiesAdd'] as const),
  ...(['constraints', 'preferences', 'maxReplicasPerNode', 'replicas', 'resources'] as const),
  ...(['restartPolicy', 'updateConfig', 'rollbackConfig', 'networks', 'endpointMode', 'ports'] as const),
]);

/** Converts the fields that these agents name differently. */
const legacyFieldMappers: Partial<Record<OptionName, (item: Json) => Json>> = {
  mounts: ({ type, target, ...rest }) => ({ ...rest, kind: type, path: target }),
  secrets: ({ name, mode, ...rest }) => ({ ...rest, ref: name, fileMode: mode }),
  configs: ({ name, mode, ...rest }) => ({ ...rest, ref: name, fileMode: mode }),
  ports: ({ target, published, mode, ...rest }) => ({
    ...rest,
    targetPort: target,
    publishedPort: published,
    publishMode: mode,
  }),
};

const toLegacyOptions = (spec: Json): Json => {
  const names = listChangedOptions(spec);
  const unsupported = names.filter((name) => !legacyOptions.has(name));
  if (unsupported.length > 0)
    throw new Failure(
      'NOT_ALLOWED',
      `the agent is too old for ${unsupported.join(', ')}`,
      'update it: skep host update',
    );
  return Object.fromEntries(
    names.map((name) => {
      const value = serviceOptions[name].read(spec);
      const rename = legacyFieldMappers[name];
      return [name, rename && Array.isArray(value) ? (value as Json[]).map(rename) : value];
    }),
  );
};

/** @throws Failure NOT_ALLOWED for an option that these agents do not support. */
export const toLegacyCommand = (body: CommandBody): Json => {
  if (body.kind === 'UpdateService') return { ...body, parts: toLegacyOptions(body.change) };
  if (body.kind !== 'CreateService') return body;
  const { Name: serviceName, Mode: mode } = body.spec;
  return {
    ...body,
    serviceName,
    everyNode: Object.hasOwn(Object(mode), 'Global'),
    parts: toLegacyOptions(body.spec),
  };
};
