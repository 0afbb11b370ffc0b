// Reads stacks from Portainer's API, as defined in the source of its Community Edition 2.23.
// https://github.com/portainer/portainer/tree/develop/api/http/handler/stacks
import { posix } from 'node:path';
import { createGetJson, createUnexpectedResponseError, type PortainerConnection } from './http.ts';

/** Go encodes an empty list or object as null, and older versions lack some fields. */
type StackResponse = {
  Id: number;
  Name: string;
  Type: number;
  SwarmId?: string;
  Status?: number;
  EntryPoint?: string;
  ProjectPath?: string;
  AdditionalFiles?: string[] | null;
  Env?: { name: string; value?: string }[] | null;
  Option?: { Prune?: boolean } | null;
  AutoUpdate?: { Interval?: string; Webhook?: string } | null;
  GitConfig?: {
    URL?: string;
    ReferenceName?: string;
    ConfigHash?: string;
    Authentication?: { Username?: string } | null;
  } | null;
  ResourceControl?: {
    Public?: boolean;
    UserAccesses?: { UserId: number }[] | null;
    TeamAccesses?: { TeamId: number }[] | null;
  } | null;
};

export type PortainerGitSource = {
  url: string;
  /** Such as `refs/heads/main`. Empty for the default branch. */
  ref: string;
  deployedCommit: string;
  /** Null if the repository is public. Portainer's API never returns the password. */
  username: string | null;
  hasAutoUpdate: boolean;
};

export type PortainerStack = {
  id: number;
  name: string;
  type: 'swarm' | 'compose' | 'kubernetes';
  swarmId: string;
  /** Portainer stops a stack by removing its services. */
  isStopped: boolean;
  entryFile: string;
  additionalFiles: string[];
  /** Where relative bind mounts start. Most versions of Portainer take the folder of the entry file. */
  folder: string;
  /** The root of the stack's files, which Portainer 2.39.4 and 2.43 take instead. */
  projectFolder: string;
  variables: { name: string; value: string }[];
  prune: boolean;
  git: PortainerGitSource | null;
  access: { isPublic: boolean; userIds: number[]; teamIds: number[] };
};

export type PortainerApi = {
  /** Sorted by name. @throws CliError FORBIDDEN unless the token is an administrator's. */
  listStacks(): Promise<PortainerStack[]>;
  /** @throws CliError PORTAINER_FAILED, also if the git settings of the stack changed after its last deployment. */
  readEntryFile(stack: PortainerStack): Promise<string>;
  listUserNames(): Promise<Map<number, string>>;
  listTeamNames(): Promise<Map<number, string>>;
};

const toGitSource = ({ GitConfig: git, AutoUpdate: autoUpdate }: StackResponse): PortainerGitSource | null =>
  git?.URL
    ? {
        url: git.URL,
        ref: git.ReferenceName ?? '',
        deployedCommit: git.ConfigHash ?? '',
        username: git.Authentication ? git.Authentication.Username || 'token' : null,
        hasAutoUpdate: Boolean(autoUpdate?.Interval || autoUpdate?.Webhook),
      }
    : null;

/** The variables are the environment of a process, where the last of several values counts. */
const toVariables = ({ Env }: StackResponse): PortainerStack['variables'] =>
  [...new Map((Env ?? []).map(({ name, value = '' }) => [name, value]))]
    .filter(([name]) => name)
    .map(([name, value]) => ({ name, value }));

const toStack = (response: StackResponse): PortainerStack => {
  const { ResourceControl: control, EntryPoint, ProjectPath } = response;
  const entryFile = EntryPoint || 'docker-compose.yml';
  return {
    id: response.Id,
    name: response.Name,
    type: response.Type === 1 ? 'swarm' : response.Type === 2 ? 'compose' : 'kubernetes',
    swarmId: response.SwarmId ?? '',
    isStopped: response.Status === 2,
    entryFile,
    additionalFiles: response.AdditionalFiles ?? [],
    folder: posix.dirname(posix.join('/', ProjectPath ?? '', entryFile)),
    projectFolder: posix.resolve('/', ProjectPath ?? ''),
    variables: toVariables(response),
    prune: response.Option?.Prune === true,
    git: toGitSource(response),
    access: {
      isPublic: control?.Public === true,
      userIds: (control?.UserAccesses ?? []).map(({ UserId }) => UserId),
      teamIds: (control?.TeamAccesses ?? []).map(({ TeamId }) => TeamId),
    },
  };
};

/**
 * Other users silently get only some of the stacks. With this filter Portainer refuses them instead, and still returns
 * all stacks to an administrator.
 */
const allStacksPath = `stacks?filters=${encodeURIComponent('{"IncludeOrphanedStacks":true}')}`;

export const createPortainerApi = (connection: PortainerConnection, signal: AbortSignal): PortainerApi => {
  const getJson = createGetJson(connection, signal);
  const getList = async <Item>(path: string, nameField: string): Promise<Item[]> => {
    const list = (await getJson(path)) ?? [];
    if (
      Array.isArray(list) &&
      list.every((item) => Number.isInteger(item?.Id) && typeof item[nameField] === 'string')
    )
      return list;
    throw createUnexpectedResponseError(
      connection.url,
      `the response is not a list of ${path.split('?')[0]}`,
    );
  };
  return {
    listStacks: async () =>
      (await getList<StackResponse>(allStacksPath, 'Name'))
        .map(toStack)
        .sort((a, b) => a.name.localeCompare(b.name, 'en') || a.id - b.id),
    readEntryFile: async ({ id }) => {
      const { StackFileContent: content } = Object(await getJson(`stacks/${id}/file`));
      if (typeof content === 'string') return content;
      throw createUnexpectedResponseError(connection.url, 'the response is not a stack file');
    },
    listUserNames: async () =>
      new Map(
        (await getList<{ Id: number; Username: string }>('users', 'Username')).map((user) => [
          user.Id,
          user.Username,
        ]),
      ),
    listTeamNames: async () =>
      new Map(
        (await getList<{ Id: number; Name: string }>('teams', 'Name')).map((team) => [team.Id, team.Name]),
      ),
  };
};
