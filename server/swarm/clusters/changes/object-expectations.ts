// What a command to a swarm's services, networks, secrets and configs will be seen to change, and is the operation's own.

import type { CommandBody, CommandBodyOf, CommandName } from '../../../../protocol/commands.ts';
import type { Expectation } from '../../../hosts/agents/commands.ts';
import { anyValue } from './attribution.ts';

/** Beside the paths of nodes and of the swarm: another watcher looks for these (`explain`). */
export const objectPath = (kind: string, part: string): string => `object.${kind}.${part}`;

/** `subject`: an id; of what is made the name, since its id is not known before. `parts`: keys of what people set. */
type Effect = { kind: string; subject: string; parts: readonly string[] };

const effects: { readonly [Name in CommandName]?: (body: CommandBodyOf<Name>) => Effect } = {
  CreateService: ({ spec }) => ({ kind: 'SERVICE', subject: String(spec.Name), parts: ['added'] }),
  UpdateService: ({ service, env, before }) => ({
    kind: 'SERVICE',
    subject: service,
    parts: before ? [anyValue] : env ? ['env'] : [],
  }),
  ReplaceService: ({ service }) => ({ kind: 'SERVICE', subject: service, parts: [anyValue] }),
  RollBackService: ({ service }) => ({ kind: 'SERVICE', subject: service, parts: [anyValue] }),
  RemoveService: ({ service }) => ({ kind: 'SERVICE', subject: service, parts: ['removed'] }),
  CreateNetwork: ({ name }) => ({ kind: 'NETWORK', subject: name, parts: ['added'] }),
  RemoveNetwork: ({ network }) => ({ kind: 'NETWORK', subject: network, parts: ['removed'] }),
  CreateSecret: ({ name }) => ({ kind: 'SECRET', subject: name, parts: ['added'] }),
  UpdateSecret: ({ id }) => ({ kind: 'SECRET', subject: id, parts: [anyValue] }),
  RemoveSecret: ({ secret }) => ({ kind: 'SECRET', subject: secret, parts: ['removed'] }),
  CreateConfig: ({ name }) => ({ kind: 'CONFIG', subject: name, parts: ['added'] }),
  UpdateConfig: ({ id }) => ({ kind: 'CONFIG', subject: id, parts: [anyValue] }),
  RemoveConfig: ({ config }) => ({ kind: 'CONFIG', subject: config, parts: ['removed'] }),
};

/**
 * Stored with the command, before it is sent. Empty: it changes nothing of these.
 * @param options of a service that it changes.
 */
export const expectObjects = (
  clusterId: string,
  body: CommandBody,
  options: readonly string[] = [],
): Expectation[] => {
  const effectOf = effects[body.kind] as ((body: CommandBody) => Effect) | undefined;
  if (!effectOf) return [];
  const { kind, subject, parts } = effectOf(body);
  return [...options, ...parts].map((part) => ({
    clusterId,
    subjectId: subject,
    path: objectPath(kind, part),
    value: anyValue,
  }));
};
