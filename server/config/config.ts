// The server's configuration: environment variables, checked at start.

import { resolve } from 'node:path';
import * as z from 'zod';
import { isLoopbackHost } from '../../shared/loopback.ts';
import { isValidRedirectUrl } from '../access/oauth/clients.ts';
import { type OidcConfig, parseOidcConfig } from '../access/oidc-config.ts';
import { recipientListSchema } from '../features/admin/backup/recipients.ts';
import { validateAddress } from '../platform/database/postgres/addresses.ts';
import { parseOutboundUrl } from '../platform/outbound-url.ts';
import { agentUrlListSchema, findOwnAgentUrl } from './agent-urls.ts';
import { nodeChecksumsSchema } from './node-checksums.ts';
import { describeSettingIssue, findMistypedSettings } from './setting-problems.ts';
import { trustedProxiesSchema } from './trusted-proxies.ts';

/** Where the TLS certificate comes from. Null turns TLS off. */
export type CertificateSource = { kind: 'files'; cert: string; key: string } | { kind: 'self-signed' } | null;

const yesNoSchema = z
  .enum(['yes', 'no'])
  .default('no')
  .transform((value) => value === 'yes');

const limitSchema = z.coerce.number().int().min(1).max(1_000_000);

/** The list has one delay for each retry. */
const parseRetrySeconds = (list: string, context: z.RefinementCtx): readonly number[] => {
  const seconds = list.split(',').map((text) => (/^\s*\d{1,6}\s*$/.test(text) ? Number(text) : Number.NaN));
  if (seconds.length <= 20 && seconds.every((item) => item <= 604_800)) return seconds;
  context.addIssue({
    code: 'custom',
    message: 'use up to 20 numbers of seconds, separated by commas, each at most 604800',
  });
  return z.NEVER;
};

/** Whether the text is an origin as a browser sends it in the Origin header. */
const isOrigin = (text: string): boolean => {
  try {
    return new URL(text).origin === text;
  } catch {
    return false;
  }
};

/** An address can contain a secret, so no message shows it. */
const parseHooks = (list: string, context: z.RefinementCtx): ReadonlyMap<string, string> => {
  const hooks = new Map<string, string>();
  for (const item of list.split(',').flatMap((text) => text.trim() || [])) {
    const [name = '', ...rest] = item.split('=');
    const url = parseOutboundUrl(rest.join('='));
    if (!/^[\w-]{1,50}$/.test(name) || hooks.has(name) || url === null) {
      context.addIssue({
        code: 'custom',
        message: 'use name=https://…, separated by commas, with different names and no user in the address',
      });
      return z.NEVER;
    }
    hooks.set(name, url.href);
  }
  return hooks;
};

/** URLs have an IPv6 address in brackets, but `listen` would take that for a name. */
export const removeIpv6Brackets = (host: string): string => host.replace(/^\[(.*:.*)\]$/, '$1');

const environment = z.object({
  /** Data folder: database, keys, sealed audit log. */
  SKEP_DATA_DIR: z.string().min(1).default('data'),
  /** PostgreSQL for [two servers](../server/high-availability.md): `postgres://skep@db1,db2/skep`; default: SQLite. */
  SKEP_DATABASE: z
    .string()
    .superRefine((url, context) => {
      const message = validateAddress(url);
      if (message !== null) context.addIssue({ code: 'custom', message });
    })
    .optional(),
  /** Address to listen on. Other machines need TLS or a proxy. */
  SKEP_HOST: z.string().min(1).overwrite(removeIpv6Brackets).default('127.0.0.1'),
  /** TCP port; `0` takes a free one. */
  SKEP_PORT: z.coerce.number().int().min(0).max(65_535).default(4_000),
  /** Unix socket for agents on this machine. */
  SKEP_SOCKET: z.string().min(1).optional(),
  /** `yes`: a proxy terminates TLS and sets `X-Forwarded-For`. */
  SKEP_BEHIND_PROXY: yesNoSchema,
  /** All [proxies](../server/tls.md#several-proxies) in front of the server: `127.0.0.1,10.0.0.0/8`; default: whoever connects is the only proxy. */
  SKEP_TRUSTED_PROXIES: trustedProxiesSchema.optional(),
  /** Certificate with its chain, PEM; `SIGHUP` reloads it. */
  SKEP_TLS_CERT: z.string().min(1).optional(),
  /** Private key of the certificate, PEM. */
  SKEP_TLS_KEY: z.string().min(1).optional(),
  /** `self-signed`: the server creates its own certificate. */
  SKEP_TLS: z.enum(['no', 'self-signed']).default('no'),
  /** How often to read services, networks, secrets and configs, in ms. */
  SKEP_OBJECTS_INTERVAL_MS: z.coerce.number().int().min(500).max(600_000).default(10_000),
  /** How often to read nodes, in ms. The workers of a large swarm are read less often, by default at least every 10 seconds. */
  SKEP_WATCH_INTERVAL_MS: z.coerce.number().int().min(100).max(60_000).default(2_000),
  /** How often to check clusters for drift, in ms. */
  SKEP_DRIFT_INTERVAL_MS: z.coerce.number().int().min(100).max(3_600_000).default(10_000),
  /** `off`: do not [probe overlay networks](../troubleshooting/symptoms.md#tasks-cannot-reach-each-other) unless a preflight or a maintenance does. */
  SKEP_NETWORK_PROBES: z
    .enum(['on', 'off', 'yes', 'no'])
    .default('on')
    .transform((value) => (value === 'on' || value === 'yes' ? 'on' : 'off')),
  /** Seconds between two rounds of full-size probes, which find a small MTU. */
  SKEP_FULL_PROBE_SECONDS: z.coerce.number().int().min(60).max(86_400).default(1_800),
  /** Events to keep for subscribers that reconnect. */
  SKEP_EVENTS_KEPT: z.coerce.number().int().min(1_000).default(100_000),
  /** Versions to keep of each stack and service; `0` stores none and deletes the stored ones. */
  SKEP_MAX_VERSIONS: z.coerce.number().int().min(0).max(1_000).default(20),
  /** Days until audit records move from the database to sealed files; unset: never. */
  SKEP_AUDIT_RETENTION_DAYS: z.coerce.number().int().min(1).optional(),
  // Agents remember commands for a week. After a restore, one that the server has deleted would count as lost.
  /** Days until ended operations are deleted, at least 14; unset: never. */
  SKEP_OPERATION_RETENTION_DAYS: z.coerce.number().int().min(14).max(36_500).optional(),
  /** Folder for scheduled [backups](../server/backup.md); unset: none. */
  SKEP_BACKUP_DIR: z
    .string()
    .min(1)
    .transform((path) => resolve(path))
    .optional(),
  /** Hours between scheduled backups. */
  SKEP_BACKUP_HOURS: z.coerce.number().min(0.01).max(720).default(24),
  /** Scheduled backups to keep. */
  SKEP_MAX_BACKUPS: limitSchema.default(7),
  /** Encrypts backups to these age public keys: `age1…,age1…`. */
  SKEP_BACKUP_RECIPIENT: recipientListSchema.optional(),
  /** Address for agents, `wss://…/agent`; default: its own or the proxy’s. For two servers, list both with a comma; each takes the one with the host of its `SKEP_CONSOLE_URL`, or the first. */
  SKEP_AGENT_URL: agentUrlListSchema.optional(),
  /** [Mirror of nodejs.org/dist](../start/connect.md#nodejs-on-a-host) for hosts that download Node; needs `SKEP_NODE_CHECKSUMS`. */
  SKEP_NODE_MIRROR: z
    .string()
    .refine((url) => parseOutboundUrl(url) !== null, 'use https://…, without a user in the address')
    .overwrite((url) => url.trim().replace(/\/+$/, ''))
    .optional(),
  /** The file `SHASUMS256.txt` of the Node release that hosts download; default: that of nodejs.org. */
  SKEP_NODE_CHECKSUMS: nodeChecksumsSchema.optional(),
  /** Address of the console; default: the address it listens on. */
  SKEP_CONSOLE_URL: z
    .url({ protocol: /^https?$/, error: 'use an address such as https://skep.example.org:4000' })
    .optional(),
  /** `no`: the first start prints no admin key. `skep-server install` sets it, and invites an owner instead. */
  SKEP_FIRST_KEY: z.enum(['yes', 'no']).default('yes'),
  /** Session length in hours. */
  SKEP_SESSION_HOURS: z.coerce.number().min(0.01).max(720).default(12),
  /** `true`: an account with a password can do nothing until it has a [second factor](../server/users.md#add-two-factor-authentication). */
  SKEP_REQUIRE_SECOND_FACTOR: z.stringbool().default(false),
  /** OpenID provider, such as `https://id.example`. */
  SKEP_OIDC_ISSUER: z.string().min(1).optional(),
  /** Client id at the provider. */
  SKEP_OIDC_CLIENT_ID: z.string().min(1).optional(),
  /** File with the client secret; unset: a public client. */
  SKEP_OIDC_CLIENT_SECRET_FILE: z.string().min(1).optional(),
  /** The client’s `token_endpoint_auth_method`: `client_secret_basic` or `client_secret_post`; default: the latter if the provider lists it. */
  SKEP_OIDC_CLIENT_AUTH_METHOD: z.string().min(1).optional(),
  /** Scopes to request; default: `openid profile email`. Add `groups` for Dex and Authelia. */
  SKEP_OIDC_SCOPES: z.string().min(1).optional(),
  /** Claim that lists a user’s groups, or a path such as `realm_access.roles`. */
  SKEP_OIDC_GROUPS_CLAIM: z.string().min(1).default('groups'),
  /** YAML or JSON file that maps groups to roles. */
  SKEP_OIDC_GROUPS: z.string().min(1).optional(),
  /** `true` gives a user the grants of all matching groups, not only those of the first. */
  SKEP_OIDC_COMBINE_GROUPS: z.stringbool().default(false),
  /** Name of the provider on the sign-in page; default: its host name. */
  SKEP_OIDC_NAME: z.string().trim().min(1).max(60).optional(),
  /** Other websites that may call the API: `https://a.example,https://b.example`. */
  SKEP_ALLOWED_ORIGINS: z
    .string()
    .default('')
    .transform((list) => list.split(',').flatMap((item) => item.trim() || []))
    .refine(
      (list) => list.every(isOrigin),
      'use origins such as https://console.example, separated by commas',
    ),
  /** Exact redirect URLs of [frontends that sign people in](../api/frontend.md), separated by commas. Their origins may call the API. */
  SKEP_REDIRECT_URLS: z
    .string()
    .default('')
    .transform((list) => list.split(',').flatMap((item) => item.trim() || []))
    .refine(
      (list) => list.every(isValidRedirectUrl),
      'use URLs such as https://dashboard.example/callback, separated by commas, without * or #; http:// only for localhost',
    )
    .transform((list) => list.map((url) => new URL(url).href)),
  /** Maximum open WebSockets. */
  SKEP_SOCKETS: limitSchema.default(1_000),
  /** Maximum open WebSockets from one address. */
  SKEP_SOCKETS_PER_ADDRESS: limitSchema.default(200),
  /** Maximum wrong keys or passwords per address, key id or name. */
  SKEP_WRONG_KEYS_PER_MINUTE: limitSchema.default(20),
  /** Maximum mutations per API key or user. */
  SKEP_MUTATIONS_PER_MINUTE: limitSchema.default(600),
  /** Maximum size of the large requests that run at once. Each MiB needs about 15 MB of memory. */
  SKEP_REQUEST_BUDGET_MIB: limitSchema.default(48),
  /** Maximum join tokens and unlock keys shown per API key or user. */
  SKEP_REVEALS_PER_HOUR: limitSchema.default(10),
  /** Host that runs this server, by name or id; `none`, or `auto` to detect it. */
  SKEP_OWN_HOST: z.string().min(1).default('auto'),
  /** Replace the server of this generation; see the error `OTHER_SERVER`. */
  SKEP_TAKE_OVER: z.uuid('use the generation in the message of OTHER_SERVER').optional(),
  /** Hooks for rolling maintenance: `reboot=https://…,patch=https://…`. */
  SKEP_MAINTENANCE_HOOKS: z.string().default('').transform(parseHooks),
  /** Timeout of a maintenance hook. */
  SKEP_MAINTENANCE_HOOK_SECONDS: z.coerce.number().int().min(1).max(86_400).default(600),
  /** How long a problem lasts before it raises an alarm. */
  SKEP_WEBHOOK_GRACE_SECONDS: z.coerce.number().min(0).max(3_600).default(30),
  /** Waits between attempts; default: `5,300,1800,7200,18000,36000,36000`. */
  SKEP_WEBHOOK_RETRY_SECONDS: z
    .string()
    .default('5,300,1800,7200,18000,36000,36000')
    .transform(parseRetrySeconds),
  /** Timeout of a delivery. */
  SKEP_WEBHOOK_SECONDS: z.coerce.number().min(0.1).max(60).default(15),
  /** Hours without a successful delivery until a webhook is disabled. */
  SKEP_WEBHOOK_DISABLE_HOURS: z.coerce.number().min(0).max(8_760).default(120),
  /** `yes`: allow webhooks to link-local addresses, where clouds serve credentials. */
  SKEP_WEBHOOK_LINK_LOCAL: yesNoSchema,
  /** Timeout of a fetch of a git repository. */
  SKEP_GIT_SECONDS: z.coerce.number().min(1).max(3_600).default(120),
  /** Size limit of one commit of a git repository, compressed. */
  SKEP_GIT_MAX_MIB: limitSchema.default(256),
  /** How long a problem is listed before notification channels get it. */
  SKEP_NOTIFY_DELAY_SECONDS: z.coerce.number().min(0).max(3_600).default(30),
  /** How long a problem is gone before they get its end. */
  SKEP_NOTIFY_RESOLVE_SECONDS: z.coerce.number().min(10).max(86_400).default(300),
  /** Requested every minute while the server is [healthy](../server/monitoring.md). */
  SKEP_HEARTBEAT_URL: z
    .string()
    .refine((url) => parseOutboundUrl(url) !== null, 'use https://…, without a user in the address')
    .optional(),
  /** `no`: do not warn that the second server has gone. */
  SKEP_EXPECT_STANDBY: z.enum(['auto', 'no']).default('auto'),
  /** `no`: store no [usage history](../server/monitoring.md), and delete the stored one. */
  SKEP_USAGE_HISTORY: z.enum(['yes', 'no']).default('yes'),
  /** `no`: turn off `/metrics`. */
  SKEP_METRICS: z.enum(['yes', 'no']).default('yes'),
  /** Send traces to this OTLP/HTTP address, without `/v1/traces`. */
  OTEL_EXPORTER_OTLP_ENDPOINT: z
    .url({ protocol: /^https?$/, error: 'use an http or https address' })
    .optional(),
  /** `debug`, `info`, `warn`, `error` or `silent`. */
  SKEP_LOG_LEVEL: z.enum(['debug', 'info', 'warn', 'error', 'silent']).default('info'),
  /** For tests: where the server fails on purpose. */
  SKEP_FAILPOINTS: z.string().optional(),
  /** For tests: a write that its action did not declare fails. */
  SKEP_CHECK_WRITES: z.stringbool().default(false),
  /** For tests: speed of the clock. */
  SKEP_CLOCK_SPEED: z.string().optional(),
  /** Deprecated, no effect: GraphiQL is always at `/graphiql`. */
  NODE_ENV: z.string().optional(),
});

export const defaultPort: number = environment.shape.SKEP_PORT.parse(undefined);

type Settings = z.infer<typeof environment>;

/** `SKEP_WATCH_INTERVAL_MS` is `watchIntervalMs`. */
type FieldName<Name extends string> = Name extends `SKEP_${infer Rest}`
  ? FieldName<Rest>
  : Name extends `${infer First}_${infer Rest}`
    ? `${Lowercase<First>}${Capitalize<FieldName<Rest>>}`
    : Lowercase<Name>;

/** The settings by field name. An unset one is null. */
type NamedSettings = {
  [Name in keyof Settings & string as FieldName<Name>]-?: undefined extends Settings[Name]
    ? Exclude<Settings[Name], undefined> | null
    : Settings[Name];
};

export type Config = Omit<NamedSettings, 'tls' | 'metrics' | 'agentUrl'> & {
  /** This server's entry of `agentUrls`. */
  agentUrl: string | null;
  /** The addresses of all servers; empty if none is configured. */
  agentUrls: readonly string[];
  tls: CertificateSource;
  oidc: OidcConfig | null;
  otlpUrl: string | null;
  metrics: boolean;
};

const toFieldName = (name: string): string =>
  name
    .replace(/^SKEP_/, '')
    .toLowerCase()
    .replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

const toNamedSettings = (settings: Settings): NamedSettings =>
  Object.fromEntries(
    Object.keys(environment.shape).map((name) => [
      toFieldName(name),
      settings[name as keyof Settings] ?? null,
    ]),
  ) as NamedSettings;

/** @throws Error if only one of certificate and key is set, or if they are combined with `self-signed`. */
const parseCertificateSource = (data: Settings): CertificateSource => {
  const [tlsMode, cert, key] = [data.SKEP_TLS, data.SKEP_TLS_CERT, data.SKEP_TLS_KEY];
  if ((cert === undefined) !== (key === undefined))
    throw new Error('set both SKEP_TLS_CERT and SKEP_TLS_KEY, or neither');
  if (cert === undefined || key === undefined) return tlsMode === 'no' ? null : { kind: 'self-signed' };
  if (tlsMode === 'self-signed')
    throw new Error('set either SKEP_TLS=self-signed or SKEP_TLS_CERT, not both');
  return { kind: 'files', cert: resolve(cert), key: resolve(key) };
};

/** @throws Error with a message for the operator. */
export const readConfig = (env: NodeJS.ProcessEnv): Config => {
  const parsed = environment.safeParse(env);
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    throw new Error(`${issue?.path.join('.')}: ${issue && describeSettingIssue(issue)}`);
  }
  const { data } = parsed;
  const tls = parseCertificateSource(data);
  if (!isLoopbackHost(data.SKEP_HOST) && !data.SKEP_BEHIND_PROXY && tls === null)
    throw new Error(
      'SKEP_HOST: without TLS, the server listens only on a loopback address, such as 127.0.0.1 or ::1. Set SKEP_TLS=self-signed, or SKEP_TLS_CERT and SKEP_TLS_KEY, or SKEP_BEHIND_PROXY=yes if a proxy terminates TLS',
    );
  if (data.SKEP_TRUSTED_PROXIES !== undefined && !data.SKEP_BEHIND_PROXY)
    throw new Error('SKEP_TRUSTED_PROXIES: also set SKEP_BEHIND_PROXY=yes');
  // A mirror that also supplied the checksums could run anything on the hosts.
  if (data.SKEP_NODE_MIRROR !== undefined && data.SKEP_NODE_CHECKSUMS === undefined)
    throw new Error(
      'SKEP_NODE_MIRROR: also set SKEP_NODE_CHECKSUMS to a file with the checksums of the release, such as a copy of https://nodejs.org/dist/latest-v24.x/SHASUMS256.txt',
    );
  // The OpenID provider redirects browsers to the console's address, which must match exactly.
  const isReachedElsewhere =
    data.SKEP_CONSOLE_URL === undefined && (data.SKEP_BEHIND_PROXY || !isLoopbackHost(data.SKEP_HOST));
  const named = toNamedSettings(data);
  const agentUrls = data.SKEP_AGENT_URL ?? [];
  return {
    ...named,
    agentUrl: findOwnAgentUrl(agentUrls, named),
    agentUrls,
    dataDir: resolve(data.SKEP_DATA_DIR),
    socket: data.SKEP_SOCKET === undefined ? null : resolve(data.SKEP_SOCKET),
    oidc: parseOidcConfig(data, { isReachedElsewhere }),
    tls,
    otlpUrl: data.OTEL_EXPORTER_OTLP_ENDPOINT ?? null,
    metrics: data.SKEP_METRICS === 'yes',
  };
};

/** Returns warnings about environment variables that are probably mistyped settings. */
export const findSettingTypos = (env: NodeJS.ProcessEnv): string[] =>
  findMistypedSettings(env, Object.keys(environment.shape));
