// Parses `--grant`, turns it into the API's input, and formats the grants of keys and accounts.
import { Option } from 'commander';
import {
  coversPlace,
  formatGrant,
  type GrantSpec,
  listPermissionsWithin,
  parseGrant,
} from '../shared/grants.ts';
import { CliError, usageError } from './cli-error.ts';
import type { ExitStatus } from './exit-codes.ts';
import {
  ClusterNamesDocument,
  type GrantInput,
  PermissionScopesDocument,
  type Role,
  ViewerDocument,
} from './generated/documents.ts';
import { formatRole, parseRole } from './permissions.ts';
import { resolveClusterIds } from './resolve-names.ts';
import type { Session } from './session.ts';
import { collect } from './values.ts';

const parseGrantFlag = (text: string): GrantSpec => {
  try {
    return parseGrant(text);
  } catch (error) {
    throw usageError(`Invalid --grant: ${(error as Error).message}`);
  }
};

export const grantOption = (extraHelp = ''): Option =>
  new Option(
    '--grant <grant>',
    `a role and where it applies: ROLE[:stack=NAME,cluster=NAME,permission=NAME]; may be repeated${extraHelp}`,
  ).argParser(collect(parseGrantFlag));

/** The flags that describe a single grant, by the name of their option. */
const singleGrantFlags = {
  role: '--role',
  permission: '--permission',
  forCluster: '--for-cluster',
  forStack: '--for-stack',
  allClusters: '--all-clusters',
} as const;

export type GrantOptions = { grant?: GrantSpec[] } & { [Name in keyof typeof singleGrantFlags]?: unknown };

const assertNoSingleGrantFlag = (options: GrantOptions): void => {
  for (const [name, flag] of Object.entries(singleGrantFlags))
    if (options[name as keyof typeof singleGrantFlags] !== undefined)
      throw usageError(
        `Use --grant or ${flag}, not both.`,
        "Put everything into the grant: --grant 'operator:stack=shop,cluster=production,permission=secret:write'",
      );
};

/**
 * Returns the grants of `--grant` with cluster ids, and with `permission=all` expanded to what the caller has there.
 * @throws CliError BAD_USAGE if a flag for a single grant is also set, SERVER_TOO_OLD
 */
export const resolveGrants = async (session: Session, options: GrantOptions): Promise<GrantInput[]> => {
  assertNoSingleGrantFlag(options);
  const { viewer, serverVersion } = await session.request(ViewerDocument, {});
  const { grants } = viewer;
  if (grants === undefined)
    throw new CliError(
      'failed',
      'SERVER_TOO_OLD',
      `The server has version ${serverVersion}, which does not support --grant.`,
      'Upgrade the server, or use --role, --permission and --for-cluster',
    );
  const resolveGrant = async ({ role, stacks, ...grant }: GrantSpec): Promise<GrantInput> => {
    const clusters = (await resolveClusterIds(session, grant.clusters ?? undefined)) ?? null;
    const permissions = new Set(grant.permissions);
    if (permissions.delete('all')) {
      const held = listPermissionsWithin(grants, { clusters, stacks });
      for (const { name, appliesToStacks } of (await session.request(PermissionScopesDocument, {}))
        .permissions)
        if (held.includes(name) && (stacks === null || appliesToStacks)) permissions.add(name);
    }
    return { role: parseRole(role), permissions: [...permissions], clusters, stacks: stacks && [...stacks] };
  };
  return Promise.all((options.grant ?? []).map(resolveGrant));
};

/**
 * The server reports a stack outside the caller's grants as missing, although it may still run.
 * @param exitStatus that of the command for a missing stack, unless that is not an error
 * @throws CliError FORBIDDEN
 */
export const assertStackGranted = async (
  session: Session,
  cluster: string,
  stack: string,
  exitStatus: ExitStatus = 'denied',
): Promise<void> => {
  const { viewer } = await session.request(ViewerDocument, {});
  if (viewer.grants === undefined || viewer.grants.some((grant) => coversPlace(grant, { cluster, stack })))
    return;
  throw new CliError(
    exitStatus,
    'FORBIDDEN',
    `Your grants do not include the stack ${stack}.`,
    'See them: skep whoami',
  );
};

type ReportedGrant = Parameters<typeof formatGrant>[0];

/** A server without grants reports only the other fields. */
type GrantHolder = {
  grants?: readonly ReportedGrant[];
  role: Role;
  isOwner?: boolean;
  clusters: readonly string[] | null;
  stacks?: readonly string[] | null;
};

/** @param legacyPermissions those in addition to the role, as a server without grants reports them */
export type GrantFormatter = (holder: GrantHolder, legacyPermissions?: readonly string[]) => string[];

/**
 * Returns a function that formats grants as `--grant` takes them, with the names of clusters.
 * @param holders all that will be formatted. Names are requested only if one of them is limited to clusters.
 */
export const loadGrantFormatter = async (
  session: Session,
  holders: readonly GrantHolder[],
): Promise<GrantFormatter> => {
  const needsNames = holders.some((holder) =>
    (holder.grants ?? [holder]).some(({ clusters }) => clusters?.length),
  );
  const known = needsNames ? (await session.request(ClusterNamesDocument, {})).clusters : [];
  // A dissolved cluster can share its name with a newer one, and then only the id identifies it.
  const toName = (id: string): string => {
    const name = known.find((cluster) => cluster.id === id)?.name;
    return name && known.filter((cluster) => cluster.name === name).length === 1 ? name : id;
  };
  return (holder, permissions = []) => {
    const { clusters, stacks = null, grants } = holder;
    return (grants ?? [{ role: formatRole(holder), permissions, clusters, stacks }]).map((grant) =>
      formatGrant({ ...grant, clusters: grant.clusters?.map(toName) ?? null }),
    );
  };
};
