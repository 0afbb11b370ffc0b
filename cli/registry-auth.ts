// The logins of the person's docker configuration, for the registries of some images.
// https://github.com/docker/cli/blob/master/cli/config/configfile/file.go
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type Login, loginHeader, loginKey, registryName, registryOf } from '../stack-file/registry.ts';
import { usageError } from './complaint.ts';
import type { RegistryCredentialsInput } from './generated/documents.ts';

type Config = {
  auths?: Record<string, { auth?: string; username?: string; password?: string; identitytoken?: string }>;
  credsStore?: string;
  credHelpers?: Record<string, string>;
};

const fromHelper = (helper: string, registry: string): Login | null => {
  if (!/^[\w.-]+$/.test(helper)) throw usageError(`'${helper}' is not a credential helper.`);
  const program = `docker-credential-${helper}`;
  const { error, status, stdout, stderr } = spawnSync(program, ['get'], {
    input: loginKey(registry),
    encoding: 'utf8',
  });
  if (error) throw usageError(`Cannot run ${program} (${(error as NodeJS.ErrnoException).code}).`);
  if (status !== 0) {
    const why = `${stdout}${stderr}`.trim();
    // Its only way to say that there is none.
    if (/credentials not found/i.test(why)) return null;
    throw usageError(`${program} has no login for ${registry}: ${why || `exit code ${status}`}`);
  }
  const { Username, Secret } = JSON.parse(stdout) as { Username: string; Secret: string };
  return Username === '<token>' ? { identitytoken: Secret } : { username: Username, password: Secret };
};

const fromFile = ({ auths = {} }: Config, registry: string): Login | null => {
  const key =
    [loginKey(registry), registry].find((name) => auths[name]) ??
    Object.keys(auths).find((name) => registryName(name) === registry);
  const { auth, username, password, identitytoken } = auths[key ?? ''] ?? {};
  const text = auth ? Buffer.from(auth, 'base64').toString() : `${username ?? ''}:${password ?? ''}`;
  const at = text.indexOf(':');
  const login = at > 0 ? { username: text.slice(0, at), password: text.slice(at + 1) } : null;
  return login || identitytoken ? { ...login, ...(identitytoken && { identitytoken }) } : null;
};

const loginFor = (config: Config, registry: string): Login | null => {
  const helpers = config.credHelpers ?? {};
  const own = Object.keys(helpers).find((name) => registryName(name) === registry);
  const helper = own === undefined ? config.credsStore : helpers[own];
  return helper ? fromHelper(helper, registry) : fromFile(config, registry);
};

const parsed = (text: string, from: string): Config => {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw usageError(`${from} is not valid JSON.`, (error as Error).message);
  }
};

const readConfig = (path: string): Config => {
  try {
    return parsed(readFileSync(path, 'utf8'), path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return {};
    throw code?.startsWith('E') ? usageError(`Cannot read ${path} (${code}).`) : error;
  }
};

/**
 * The logins for the registries of the images, and for no others.
 * @param warn told of each private registry without one
 */
export const registryCredentials = (
  images: readonly string[],
  env: NodeJS.ProcessEnv,
  warn: (line: string) => void,
): RegistryCredentialsInput[] => {
  const path = join(env.DOCKER_CONFIG || join(env.HOME || homedir(), '.docker'), 'config.json');
  const config = readConfig(path);
  // For pipelines, which have no file. As in docker it comes first.
  const own = env.DOCKER_AUTH_CONFIG ? parsed(env.DOCKER_AUTH_CONFIG, 'DOCKER_AUTH_CONFIG') : {};
  return [...new Set(images.map(registryOf))].flatMap((registry) => {
    const login = fromFile(own, registry) ?? loginFor(config, registry);
    if (login) return [{ registry, auth: loginHeader(registry, login) }];
    if (registry !== 'docker.io')
      warn(`Warning: No login for ${registry} in ${path}. Log in first: docker login ${registry}`);
    return [];
  });
};
