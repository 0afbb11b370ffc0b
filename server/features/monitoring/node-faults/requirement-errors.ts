// Recognizes the errors that come from a service's own requirements, which a working node may not meet. Any other
// error can count against the node, so each pattern names one message of the engine, never a mere word.
import { isKnownTaskError } from '../../../swarm/tasks/task-cause.ts';

const patterns: readonly RegExp[] = [
  // Its mounts. The engine's own mounts have a type such as "proc" as their source, or a path with the container's id.
  /invalid mount config|invalid volume specification|duplicate mount point|cannot access path /i,
  /error while creating mount source path/,
  /mounting \\*"\/(?![^"]*\/containers\/[0-9a-f]{64}\/)/,
  // The names and options of its local volumes (moby volume/local).
  /volume name is too short|invalid characters for a local volume name/,
  /create \S+: (?:invalid option|missing required option|quota size requested)/,
  /missing device in volume options|error resolving passed in network volume address/,
  // Its plugins and devices.
  /error looking up (?:volume|logging) plugin|plugin \S+ (?:not found|found but disabled)/,
  /VolumeDriver\.\w+|error while checking if volume \S+ exists in driver|volume name must be unique/,
  /could not select device driver/,
  // Its image and ports.
  /does not match the specified platform|cannot be used on this platform|exec format error/,
  /port is already allocated/,
];

/** The errors that task-cause.ts explains are included, because the service's own problem has their step. */
export const isRequirementError = (error: string): boolean =>
  isKnownTaskError(error) || patterns.some((pattern) => pattern.test(error));
