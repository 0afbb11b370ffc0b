// Computes the settings of a repository after an update, and what the update changes.
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { hiddenValue } from '../../../../../shared/redact.ts';
import type { Change } from '../../../../platform/events/event.ts';
import { Failure } from '../../../../platform/failure.ts';
import { maxVariables, type RepositoryUpdate } from './input.ts';
import { requiresRsaKey } from './providers.ts';
import { type DeployKey, generateDeployKey, getDeployKeyType, getFingerprint } from './ssh-keys.ts';
import type { StoredRepository } from './store.ts';
import { isSameOrigin, parseRepositoryUrl } from './url.ts';

const maxVariablesBytes = 1_048_576;

const badInput = (message: string, hint: string | null = null): Failure =>
  new Failure('BAD_USER_INPUT', message, hint);

const updateText = (current: string | null, update: string | null): string | null =>
  update === null ? current : update || null;

const updateVariables = ({ secrets }: StoredRepository, update: RepositoryUpdate): Record<string, string> => {
  const variables = new Map(Object.entries(secrets?.variables ?? {}));
  for (const name of update.unsetVariables) variables.delete(name);
  for (const { name, value } of JSON.parse(update.variables ?? '[]')) variables.set(name, value);
  if (variables.size > maxVariables || Buffer.byteLength([...variables].flat().join('')) > maxVariablesBytes)
    throw new Failure('TOO_MANY', 'a repository can have 1,000 variables, with 1 MiB in total');
  return Object.fromEntries(variables);
};

/** A key is replaced only on request. The new one keeps the type, unless the host is known to refuse it. */
const updateDeployKey = async (
  current: DeployKey | null,
  { deployKeyType, rotateDeployKey }: RepositoryUpdate,
  { host, name }: { host: string; name: string },
): Promise<DeployKey> => {
  const currentType = current ? getDeployKeyType(current) : 'ED25519';
  if (current && !rotateDeployKey && (deployKeyType ?? currentType) === currentType) return current;
  return generateDeployKey(deployKeyType ?? (requiresRsaKey(host) ? 'RSA' : currentType), `skep-${name}`);
};

/**
 * Another host gets none of the credentials, host keys and certificates of the previous one.
 * @throws Failure BAD_USER_INPUT, TOO_MANY
 */
export const applyUpdate = async (
  before: StoredRepository,
  update: RepositoryUpdate,
): Promise<StoredRepository> => {
  const url = parseRepositoryUrl(update.url ?? before.url);
  const retained = isSameOrigin(url, parseRepositoryUrl(before.url)) ? before : null;
  const isSsh = url.protocol === 'ssh';
  const hostKeys = [...new Set(update.hostKeys ?? retained?.hostKeys ?? [])].sort();
  if (isSsh && (update.username || update.password || update.caCertificate))
    throw badInput('an SSH URL uses a deploy key, and no user name, token or CA', 'or use an HTTPS URL');
  if (!isSsh && (hostKeys.length > 0 || update.rotateDeployKey || update.deployKeyType))
    throw badInput('only an SSH URL has host keys and a deploy key');
  if (isSsh && hostKeys.length === 0)
    throw badInput(
      `the host keys of ${url.host} are required`,
      'read them with scanHostKeys, and verify them',
    );
  const deployKey = isSsh
    ? await updateDeployKey(retained?.secrets?.deployKey ?? null, update, {
        host: url.host,
        name: before.name,
      })
    : null;
  if (update.webhookSecret && update.rotateWebhookSecret)
    throw badInput('a webhook secret cannot be both supplied and generated');
  const webhookSecret = update.rotateWebhookSecret
    ? null
    : (update.webhookSecret ?? before.secrets?.webhookSecret);
  return {
    ...before,
    url: url.href,
    branch: updateText(before.branch, update.branch),
    intervalSeconds: update.intervalSeconds ?? before.intervalSeconds,
    username: updateText(retained?.username ?? null, update.username),
    caCertificate: updateText(retained?.caCertificate ?? null, update.caCertificate),
    hostKeys,
    secrets: {
      password: updateText(retained?.secrets?.password ?? null, update.password),
      deployKey,
      webhookSecret: webhookSecret ?? `skep_hook_${randomBytes(32).toString('base64url')}`,
      variables: updateVariables(before, update),
    },
  };
};

type ListedSetting = { value: unknown; isHidden?: boolean };

const listSettings = (repository: StoredRepository | null): Map<string, ListedSetting> => {
  if (!repository) return new Map();
  const { url, branch, intervalSeconds, username, hostKeys, caCertificate, secrets } = repository;
  const visible = {
    url,
    branch,
    intervalSeconds,
    username,
    hostKeys: hostKeys.length > 0 ? hostKeys.map(getFingerprint) : null,
    deployKey: secrets?.deployKey ? getFingerprint(secrets.deployKey.publicKey) : null,
  };
  const hidden = { caCertificate, password: secrets?.password, webhookSecret: secrets?.webhookSecret };
  return new Map<string, ListedSetting>([
    ...Object.entries(visible).map(([path, value]) => [path, { value }] as const),
    ...Object.entries(hidden).map(([path, value]) => [path, { value, isHidden: true }] as const),
    ...Object.entries(secrets?.variables ?? {}).map(
      ([name, value]) => [`variables.${name}`, { value, isHidden: true }] as const,
    ),
  ]);
};

const formatSetting = (setting: ListedSetting | undefined): unknown =>
  setting?.value == null ? null : setting.isHidden ? hiddenValue : setting.value;

/** Lists the differences for the audit log, without secrets and the values of variables. */
export const listChanges = (before: StoredRepository | null, after: StoredRepository): Change[] => {
  const [previous, next] = [listSettings(before), listSettings(after)];
  return [...new Set([...previous.keys(), ...next.keys()])]
    .filter((path) => !isDeepStrictEqual(previous.get(path)?.value ?? null, next.get(path)?.value ?? null))
    .map((path) => ({ path, old: formatSetting(previous.get(path)), new: formatSetting(next.get(path)) }));
};
