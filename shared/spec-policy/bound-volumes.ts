// Decides which host path a volume with the option `o: bind` reaches. The local driver splits `o` at commas, compares
// each flag exactly, and calls mount(2), which then ignores the type and all other options:
// moby daemon/volume/local/local_unix.go, and moby/sys mount/flags_unix.go
import type { AccessFinding } from './finding.ts';
import { findPathRemedy } from './host-paths.ts';
import { hasTemplate } from './templates.ts';

/** With these, the mount is no bind of its device, or lets a task mount over the host's folders. */
const unapprovableFlags = ['remount', 'move', 'shared', 'rshared'];

export const bindVolumeRemedy = 'for a folder, write type: none, o: bind and its absolute path as device';

/** @param driver the name of the driver, which is empty for the default. */
export function getVolumeResources(
  driver: string,
  options: Readonly<Record<string, string>>,
): Pick<AccessFinding, 'resources' | 'remedy'> {
  const { type = '', device = '', o = '', ...others } = options;
  const flags = o.split(',');
  if (driver !== '' && driver !== 'local') return { remedy: 'leave out its driver, or use a bind mount' };
  // The driver rewrites the device of the type cifs.
  if (!(flags.includes('bind') || flags.includes('rbind')) || type === 'cifs' || hasTemplate(type + o))
    return { remedy: bindVolumeRemedy };
  if (Object.keys(others).length > 0) return { remedy: 'leave out all options except type, o and device' };
  const flag = unapprovableFlags.find((name) => flags.includes(name));
  const remedy = flag ? `remove ${flag} from its option o` : findPathRemedy(device, 'its device');
  if (remedy) return { remedy };
  // The mount's own `ro` does not count: the volume stays writable, and the engine copies the image's files into an
  // empty one. With `rbind`, the mounts below the device stay writable.
  const readOnly = flags.lastIndexOf('ro') > flags.lastIndexOf('rw') && !flags.includes('rbind');
  return { resources: [{ kind: 'HOST_PATH', name: device, readOnly }] };
}
