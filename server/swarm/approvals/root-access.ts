// Decides which resources amount to root on a host. Approving one needs service:engine, and names who may use it.
import { enginePaths, isWithin, pathsOverlap } from '../../../shared/spec-policy/host-paths.ts';
import { type Approval, getCanonicalName, type Resource } from './approval.ts';

/** These hold programs that root runs, their settings, credentials, devices or sockets. */
const systemFolders = [
  ...[
    '/bin',
    '/boot',
    '/dev',
    '/etc',
    '/lib',
    '/lib32',
    '/lib64',
    '/libx32',
    '/run',
    '/sbin',
    '/snap',
    '/sys',
    '/usr',
  ],
  ...['/opt/containerd', '/var/backups', '/var/snap', '/var/spool'],
  ...['/var/lib/cloud', '/var/lib/dpkg', '/var/lib/rpm', '/var/lib/snapd', '/var/lib/systemd'],
];

/** A home folder and its hidden entries hold SSH keys and login scripts. Its other folders are ordinary. */
const homePattern = /^\/(?:home|(?:root|home\/[^/]+)(?:\/\..*|\/bin(?:\/.*)?)?)$/s;

/**
 * Docker's default capabilities, and those that only affect the container's own namespaces or its share of resources.
 * Any other one, including `ALL` and those of future kernels, counts as root.
 */
const ordinaryCapabilities: ReadonlySet<string> = new Set([
  ...[
    'AUDIT_WRITE',
    'CHOWN',
    'DAC_OVERRIDE',
    'FOWNER',
    'FSETID',
    'KILL',
    'MKNOD',
    'NET_BIND_SERVICE',
    'NET_RAW',
  ],
  ...['SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'],
  ...['IPC_LOCK', 'IPC_OWNER', 'LEASE', 'NET_ADMIN', 'NET_BROADCAST', 'SYS_NICE', 'SYS_RESOURCE'],
]);

export type RootContext = {
  stack: string;
  /** The approvals of all stacks of the cluster. */
  approvals: readonly Approval[];
  /** The resources that are approved at the same time. */
  requested: readonly Resource[];
};

const isHostPath = ({ kind }: Resource): boolean => kind === 'HOST_PATH';
const isHostNetwork = ({ kind }: Resource): boolean => kind === 'HOST_NETWORK';
const isNetAdmin = (resource: Resource): boolean =>
  resource.kind === 'CAPABILITY' && getCanonicalName(resource) === 'NET_ADMIN';

/** A task with the outer path can replace the inner one with a symbolic link, which Docker follows. */
const canRedirect = (outer: Resource, inner: Resource): boolean => {
  if (!isHostPath(outer) || !isHostPath(inner) || outer.readOnly) return false;
  const [outerPath, innerPath] = [getCanonicalName(outer), getCanonicalName(inner)];
  return outerPath !== innerPath && isWithin(innerPath, outerPath);
};

const describeEnginePath = (path: string): string => {
  if (path === '/proc') return 'reaches the host’s processes and their files';
  if (isWithin(path, '/run')) return 'controls the engine';
  return path.includes('/skep') ? 'holds the keys of Skep' : 'holds the engine’s data';
};

const findEngineReason = (path: string): string | null => {
  const enginePath = enginePaths.find((other) => pathsOverlap(other, path));
  if (enginePath === undefined) return null;
  const effect = describeEnginePath(enginePath);
  if (enginePath === path) return `it ${effect}`;
  return `it ${isWithin(path, enginePath) ? 'is inside' : 'contains'} ${enginePath}, which ${effect}`;
};

const findPathReason = (resource: Resource, { stack, approvals, requested }: RootContext): string | null => {
  const path = getCanonicalName(resource);
  const engineReason = findEngineReason(path);
  if (engineReason) return engineReason;
  if (systemFolders.some((folder) => pathsOverlap(folder, path))) return 'it reaches system files';
  if (homePattern.test(path)) return 'it reaches the login files of a user';
  const isOwn = (approval: Approval): boolean => approval.stack === stack;
  const outerPaths = approvals.filter((other) => canRedirect(other, resource));
  const ownOuter = outerPaths.find(isOwn) ?? requested.find((other) => canRedirect(other, resource));
  if (ownOuter || outerPaths.length > 0)
    return `it is inside ${ownOuter ? `the writable path ${ownOuter.name}` : 'a writable approved path'}, where a task can plant a symbolic link`;
  const innerPaths = approvals.filter((other) => other.grantees === null && canRedirect(resource, other));
  const ownInner = innerPaths.find(isOwn);
  return innerPaths.length > 0
    ? `it contains ${ownInner ? `the approved path ${ownInner.name}` : 'an approved path'}, which a task could replace with a symbolic link`
    : null;
};

/** Returns why the resource amounts to root, or null. The reason names nothing of another stack. */
export const findRootReason = (resource: Resource, context: RootContext): string | null => {
  if (isHostPath(resource)) return findPathReason(resource, context);
  const own = context.approvals.filter(({ stack }) => stack === context.stack);
  if (isNetAdmin(resource) && [...own, ...context.requested].some(isHostNetwork))
    return 'with the host network, it controls the host’s firewall';
  if (isHostNetwork(resource) && own.some((other) => other.grantees === null && isNetAdmin(other)))
    return 'with the capability NET_ADMIN, it controls the host’s firewall';
  return resource.kind === 'CAPABILITY' && !ordinaryCapabilities.has(getCanonicalName(resource))
    ? 'it reaches beyond the container'
    : null;
};
