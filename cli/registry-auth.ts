// Reads registry logins from the user's Docker configuration.
// https://github.com/docker/cli/blob/master/cli/config/configfile/file.go
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { quoteForShell } from '../shared/shell-quote.ts';
import {
  encodeRegistryAuth,
  getDockerConfigKey,
  getImageRegistry,
  normalizeRegistryName,
  type RegistryLogin,
} from '../stack-file/registry.ts';
import { usageError } from './cli-error.ts';
import type { RegistryCredentialsInput } from './generated/documents.ts';

type DockerConfig = {
  auths?: Record<string, { auth?: string; username?: string; password?: string; identitytoken?: string }>;
  credsStore?: string;
  credHelpers?: Record<string, string>;
};

const readHelperLogin = (helper: string, registry: string): RegistryLogin | null => {
  if (!/^[\w.-]+$/.test(helper)) throw usageError(`'${helper}' is not a credential helper.`);
  const program = `docker-credential-${helper}`;
  const { error, status, stdout, stderr } = spawnSync(program, ['get'], {
    input: getDockerConfigKey(registry),
    encoding: 'utf8',
  });
  if (error) throw usageError(`Cannot run ${program} (${(error as NodeJS.ErrnoException).code}).`);
  if (status !== 0) {
    const output = `${stdout}${stderr}`.trim();
    // This message is a helper's only way to report that it has no login.
    if (/credentials not found/i.test(output)) return null;
    throw usageError(`${program} has no login for ${registry}: ${output || `exit code ${status}`}`);
  }
  const { Username, Secret } = JSON.parse(stdout) as { Username: string; Secret: string };
  return Username === '<token>' ? { identitytoken: Secret } : { username: Username, password: Secret };
};

const readInlineLogin = ({ auths = {} }: DockerConfig, registry: string): RegistryLogin | null => {
  const key =
    [getDockerConfigKey(registry), registry].find((name) => auths[name]) ??
    Object.keys(auths).find((name) => normalizeRegistryName(name) === registry);
  const { auth, username, password, identitytoken } = auths[key ?? ''] ?? {};
  const text = auth ? Buffer.from(auth, 'base64').toString() : `${username ?? ''}:${password ?? ''}`;
  const colonIndex = text.indexOf(':');
  const login =
    colonIndex > 0 ? { username: text.slice(0, colonIndex), password: text.slice(colonIndex + 1) } : null;
  return login || identitytoken ? { ...login, ...(identitytoken && { identitytoken }) } : null;
};

const findLogin = (config: DockerConfig, registry: string): RegistryLogin | null => {
  const helpers = config.credHelpers ?? {};
  const helperKey = Object.keys(helpers).find((name) => normalizeRegistryName(name) === registry);
  const helper = helperKey === undefined ? config.credsStore : helpers[helperKey];
  return helper ? readHelperLogin(helper, registry) : readInlineLogin(config, registry);
};

const parseConfig = (text: string, source: string): DockerConfig => {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw usageError(`${source} is not valid JSON.`, (error as Error).message);
  }
};

const readConfig = (path: string): DockerConfig => {
  try {
    return parseConfig(readFileSync(path, 'utf8'), path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return {};
    throw code?.startsWith('E') ? usageError(`Cannot read ${path} (${code}).`) : error;
  }
};

/**
 * Returns the logins for the registries of these images only.
 * @param warn called for each private registry that has no login
 */
export const readRegistryCredentials = (
  images: readonly string[],
  env: NodeJS.ProcessEnv,
  warn: (line: string) => void,
): RegistryCredentialsInput[] => {
  const path = join(env.DOCKER_CONFIG || join(env.HOME || homedir(), '.docker'), 'config.json');
  const config = readConfig(path);
  // CI pipelines use this variable instead of a file. As in the Docker CLI, it takes precedence.
  const envConfig = env.DOCKER_AUTH_CONFIG ? parseConfig(env.DOCKER_AUTH_CONFIG, 'DOCKER_AUTH_CONFIG') : {};
  return [...new Set(images.map(getImageRegistry))].flatMap((registry) => {
    const login = readInlineLogin(envConfig, registry) ?? findLogin(config, registry);
    if (login) return [{ registry, auth: encodeRegistryAuth(registry, login) }];
    if (registry !== 'docker.io')
      warn(
        `Warning: No login for ${registry} in ${path}. Log in first: docker login ${quoteForShell(registry)}`,
      );
    return [];
  });
};
