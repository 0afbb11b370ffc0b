// Commands of services as agents up to 0.1.0 know them: with a closed list of options in the place of Docker's ServiceSpec.
import type { CommandBody } from '../../../protocol/commands.ts';
import type { Json } from '../../../shared/json.ts';
import { Failure } from '../../platform/failure.ts';
import { type OptionName, options, optionsIn } from './options.ts';

/** Their list; a later option is not added. */
const known: ReadonlySet<string> = new Set<OptionName>([
  ...(['image', 'command', 'args', 'user', 'workingDirectory', 'stopGraceSeconds'] as const),
  ...(['labels', 'containerLabels', 'mounts', 'secrets', 'configs', 'capabilitiesAdd'] as const),
  ...(['constraints', 'preferences', 'maxReplicasPerNode', 'replicas', 'resources'] as const),
  ...(['restartPolicy', 'updateConfig', 'rollbackConfig', 'networks', 'endpointMode', 'ports'] as const),
]);

/** What they call otherwise. */
const renamed: Partial<Record<OptionName, (each: Json) => Json>> = {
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

const partsOf = (spec: Json): Json => {
  const names = optionsIn(spec);
  const later = names.filter((name) => !known.has(name));
  if (later.length > 0)
    throw new Failure(
      'NOT_ALLOWED',
      `the agent is too old for ${later.join(', ')}`,
      'update it: skep host update',
    );
  return Object.fromEntries(
    names.map((name) => {
      const value = options[name].read(spec);
      const rename = renamed[name];
      return [name, rename && Array.isArray(value) ? (value as Json[]).map(rename) : value];
    }),
  );
};

/** @throws Failure NOT_ALLOWED for what such an agent cannot do. */
export const forOlderAgents = (body: CommandBody): Json => {
  if (body.kind === 'UpdateService') return { ...body, parts: partsOf(body.change) };
  if (body.kind !== 'CreateService') return body;
  const { Name: serviceName, Mode: mode } = body.spec;
  return {
    ...body,
    serviceName,
    everyNode: Object.hasOwn(Object(mode), 'Global'),
    parts: partsOf(body.spec),
  };
};
