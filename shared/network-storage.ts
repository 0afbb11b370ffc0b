// Recognizes storage that other hosts can mount too.

const networkFileSystems =
  /^(?:fuse\.)?(?:nfs4?|cifs|smb3|smbfs|ceph|ceph-fuse|glusterfs|lustre|gpfs|gfs2|ocfs2|beegfs|efs|sshfs|s3fs|rclone|juicefs|seaweedfs|mfs|davfs)$/i;

/** @param type a file system type as in `mount -t`. */
export const isNetworkFileSystem = (type: string): boolean => networkFileSystems.test(type);

/** A volume plugin counts as network storage, unless its name says that it is local. */
export const isNetworkVolume = (driver: string, options: Readonly<Record<string, string>>): boolean =>
  driver === '' || driver === 'local'
    ? isNetworkFileSystem(options.type ?? '')
    : !/local|lvm|zfs|btrfs|loopback/i.test(driver);

/** Returns the host folder to which the options of a local volume bind it, or null. */
export const getBoundPath = ({ o = '', device }: Readonly<Record<string, string>>): string | null =>
  /\br?bind\b/.test(o) ? (device ?? null) : null;
