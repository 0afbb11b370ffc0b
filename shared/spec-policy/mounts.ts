// Classifies the mounts of a service.
import { getAtPath, type Json } from '../json.ts';
import { bindVolumeRemedy, getVolumeResources } from './bound-volumes.ts';
import { foldCase } from './fields.ts';
import type { AccessFinding, AccessLevel } from './finding.ts';
import { type EnginePathTest, findPathRemedy, hasParentSegment } from './host-paths.ts';
import { hasArbitraryTemplate, hasTemplate } from './templates.ts';

/** File systems that expose nothing of the host. */
const harmlessTypes: ReadonlySet<string> = new Set(['nfs', 'nfs4', 'cifs', 'smb3', 'ceph', 'tmpfs']);
/** File systems that show only their device. Others, such as proc and overlay, ignore it. */
const diskType = /^(?:ext[234]|xfs|btrfs|f2fs|vfat|exfat|ntfs3?|iso9660|squashfs)$/;
/** With one of these flags the kernel ignores the type of the file system. */
const bindFlags: ReadonlySet<string> = new Set(['bind', 'rbind', 'remount', 'move']);

const timeZonePaths: ReadonlySet<string> = new Set([
  '/etc/localtime',
  '/etc/timezone',
  '/usr/share/zoneinfo',
]);

export function classifyMount(mount: Json, isEnginePath: EnginePathTest): AccessFinding[] {
  const type = String(mount.Type || 'bind');
  switch (type) {
    case 'tmpfs':
    case 'image':
    case 'cluster':
      return [];
    case 'volume':
      return classifyVolume(mount, isEnginePath);
    case 'bind':
      return [{ ...classifyBind(mount, isEnginePath), ...getBindResources(mount) }];
    default:
      // This includes npipe: a Windows engine listens on a named pipe.
      return [{ level: 'engine', description: `a mount of type ${type}` }];
  }
}

function classifyBind(mount: Json, isEnginePath: EnginePathTest): AccessFinding {
  const source = String(mount.Source ?? '');
  if (!source.startsWith('/'))
    return { level: 'invalid', description: `the bind mount '${source}' is not an absolute path` };
  const level = classifyPath(source, isEnginePath);
  const description = `a bind mount of ${source}`;
  if (level === 'engine' || !timeZonePaths.has(source)) return { level, description };
  if (mount.ReadOnly !== true)
    return { level, description: `${description} that is not read-only (add :ro or readonly)` };
  // With these options, even a read-only mount can change the host.
  const { CreateMountpoint, ReadOnlyNonRecursive, Propagation } = Object(mount.BindOptions);
  return CreateMountpoint || ReadOnlyNonRecursive || ['shared', 'rshared'].includes(Propagation)
    ? { level, description: `${description} with bind options` }
    : { level, description, isExempt: true };
}

/** Shared propagation lets a task mount over the host's folders. */
function getBindResources(mount: Json): Pick<AccessFinding, 'resources' | 'remedy'> {
  const name = String(mount.Source ?? '');
  const { CreateMountpoint, ReadOnlyNonRecursive, Propagation } = Object(mount.BindOptions);
  const remedy = ['shared', 'rshared'].includes(Propagation)
    ? 'use the propagation rslave, or none'
    : findPathRemedy(name, 'its source');
  if (remedy) return { remedy };
  const readOnly = mount.ReadOnly === true && !CreateMountpoint && !ReadOnlyNonRecursive;
  return { resources: [{ kind: 'HOST_PATH', name, readOnly }] };
}

/** A path that cannot be known in advance counts as the worst case. */
function classifyPath(path: string, isEnginePath: EnginePathTest): AccessLevel {
  if (!hasTemplate(path)) return isEnginePath(path) ? 'engine' : 'privileged';
  if (hasArbitraryTemplate(path) || hasParentSegment(path)) return 'engine';
  const folder = path.slice(0, path.lastIndexOf('/', path.indexOf('{{')) + 1);
  return isEnginePath(folder) ? 'engine' : 'privileged';
}

/**
 * For a path that the engine passes to the kernel as it is. A relative one starts in the engine's working directory, and
 * `..` follows symbolic links such as /var/run.
 */
export function classifyRawPath(path: string, isEnginePath: EnginePathTest): AccessLevel {
  return !path.startsWith('/') || hasParentSegment(path) ? 'engine' : classifyPath(path, isEnginePath);
}

/** The local driver passes `type`, `device` and `o` to mount(2): moby daemon/volume/local/local_unix.go. */
function classifyVolume(mount: Json, isEnginePath: EnginePathTest): AccessFinding[] {
  const driver = getAtPath(mount, 'VolumeOptions.DriverConfig');
  const getOption = (name: string): string => String(getAtPath(driver, `Options.${name}`) ?? '');
  const [type, device, flags] = [getOption('type'), getOption('device'), getOption('o')];
  const toFindings = (
    level: AccessLevel,
    behaviour: string,
    details: Partial<AccessFinding>,
  ): AccessFinding[] => [
    {
      ...details,
      level,
      description: `a volume that ${behaviour} (${String(mount.Source || mount.Target || 'anonymous')})`,
    },
  ];
  const classifyDevice = (): AccessFinding[] =>
    toFindings(
      classifyRawPath(device, isEnginePath),
      'mounts a host path',
      getVolumeResources(String(getAtPath(driver, 'Name') ?? ''), Object(getAtPath(driver, 'Options'))),
    );

  if (flags.split(',').some((flag) => bindFlags.has(foldCase(flag.trim())))) return classifyDevice();
  // An admin installed the plugin, and only the plugin knows what its options mean. Some take those of the local driver.
  if (foldCase(String(getAtPath(driver, 'Name') || 'local')) !== 'local')
    return /^\/(?!\/)/.test(device) && !harmlessTypes.has(type) ? classifyDevice() : [];
  if (hasArbitraryTemplate(flags) || flags.split(',').some((flag) => hasTemplate(flag.split('=')[0] ?? '')))
    return toFindings('engine', 'has a template in its mount options', {
      remedy: 'write its option o without a template',
    });
  if (harmlessTypes.has(type) || (type === '' && device === '')) return [];
  if (diskType.test(type))
    return classifyDevice().map((finding) => ({
      ...finding,
      remedy: 'mount the disk on the hosts, and bind its folder',
    }));
  return toFindings('engine', 'is not NFS, CIFS, Ceph, tmpfs or a disk', { remedy: bindVolumeRemedy });
}
