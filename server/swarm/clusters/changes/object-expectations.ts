// Derives the changes that a command is expected to make to services, networks, secrets and configs, so that
// they can be attributed to its operation.

import type { CommandBody, CommandBodyOf, CommandName } from '../../../../protocol/commands.ts';
import type { Expectation } from '../../../hosts/agents/expectations.ts';
import { anyValue } from './attribution.ts';

/**
 * The `object.` prefix separates these paths from those of nodes and the swarm, which a different watcher
 * settles (see `loadAttribution`).
 */
export const toObjectPath = (kind: string, field: string): string => `object.${kind}.${field}`;

/**
 * `subject` is an id, or the name of a new object, whose id is not known in advance. `fields` are keys of
 * user-settable fields.
 */
type Effect = { kind: string; subject: string; fields: readonly string[] };

const effects: { readonly [Name in CommandName]?: (body: CommandBodyOf<Name>) => Effect } = {
  CreateService: ({ spec }) => ({ kind: 'SERVICE', subject: String(spec.Name), fields: ['added'] }),
  UpdateService: ({ service, env, before }) => ({
    kind: 'SERVICE',
    subject: service,
    fields: before ? [anyValue] : env ? ['env'] : [],
  }),
  ReplaceService: ({ service }) => ({ kind: 'SERVICE', subject: service, fields: [anyValue] }),
  RollBackService: ({ service }) => ({ kind: 'SERVICE', subject: service, fields: [anyValue] }),
  RemoveService: ({ service }) => ({ kind: 'SERVICE', subject: service, fields: ['removed'] }),
  CreateNetwork: ({ name }) => ({ kind: 'NETWORK', subject: name, fields: ['added'] }),
  RemoveNetwork: ({ network }) => ({ kind: 'NETWORK', subject: network, fields: ['removed'] }),
  CreateSecret: ({ name }) => ({ kind: 'SECRET', subject: name, fields: ['added'] }),
  UpdateSecret: ({ id }) => ({ kind: 'SECRET', subject: id, fields: [anyValue] }),
  RemoveSecret: ({ secret }) => ({ kind: 'SECRET', subject: secret, fields: ['removed'] }),
  CreateConfig: ({ name }) => ({ kind: 'CONFIG', subject: name, fields: ['added'] }),
  UpdateConfig: ({ id }) => ({ kind: 'CONFIG', subject: id, fields: [anyValue] }),
  RemoveConfig: ({ config }) => ({ kind: 'CONFIG', subject: config, fields: ['removed'] }),
};

/**
 * Returns the expectations to store with the command before it is sent; none if it changes no such object.
 * @param options the service options that the command changes.
 */
export const expectObjects = (
  clusterId: string,
  body: CommandBody,
  options: readonly string[] = [],
): Expectation[] => {
  const getEffect = effects[body.kind] as ((body: CommandBody) => Effect) | undefined;
  if (!getEffect) return [];
  const { kind, subject, fields } = getEffect(body);
  return [...options, ...fields].map((field) => ({
    clusterId,
    subjectId: subject,
    path: toObjectPath(kind, field),
    value: anyValue,
  }));
};
