// Detects network file systems. SQLite is not safe on them, because unreliable locks can corrupt the database
// (sqlite.org/howtocorrupt.html, 2.1).
import { readFileSync, realpathSync } from 'node:fs';

const networkTypes =
  /^(nfs\d?|cifs|smb\d?|smbfs|ceph|afs|lustre|9p|fuse\.(glusterfs|sshfs|ceph|s3fs|rclone|juicefs))$/;

/** mountinfo uses octal escapes, such as \040 for a space. */
const unescapeMountPath = (path: string): string =>
  path.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/**
 * @param mounts the content of /proc/self/mountinfo.
 * @returns the type of the network file system that contains the path, or null if it is local.
 */
export const findNetworkFsType = (path: string, mounts: string): string | null => {
  const mount = mounts
    .split('\n')
    .flatMap((line) => {
      const [, point = '', type = ''] = /^\S+ \S+ \S+ \S+ (\S+) .*? - (\S+) /.exec(line) ?? [];
      return point === '' ? [] : [{ point: unescapeMountPath(point), type }];
    })
    .filter(({ point }) => path === point || path.startsWith(point.endsWith('/') ? point : `${point}/`))
    // If two mounts have the same mount point, the later one hides the earlier one.
    .reduce((found, candidate) => (candidate.point.length >= found.point.length ? candidate : found), {
      point: '',
      type: '',
    });
  return networkTypes.test(mount.type) ? mount.type : null;
};

/** @throws Error if the folder is on a network file system. Only Linux is checked. */
export const assertLocalDisk = (folder: string): void => {
  let mounts: string;
  try {
    mounts = readFileSync('/proc/self/mountinfo', 'utf8');
  } catch {
    return;
  }
  const type = findNetworkFsType(realpathSync(folder), mounts);
  if (type !== null)
    throw new Error(
      `the data folder ${folder} is on a network file system (${type}), which can damage the database: set SKEP_DATA_DIR to a local disk`,
    );
};
