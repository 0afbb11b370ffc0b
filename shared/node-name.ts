// Tells which hostnames cannot name their node in a command, whatever other nodes there are.

/** `skep` reads `self` as the leader or the host of `--on`. */
const reservedNames: readonly string[] = ['', 'self'];
/** An id of a node or a host comes before any name. */
const idPattern = /^(?:[a-z0-9]{25}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;
/** `skep` takes a comma for a separator, and a shell cannot pass NUL. */
const unusablePattern = /[,\0]/;

/** The API trims a reference, so a hostname with surrounding spaces would select its namesake without them. */
export const isUsableNodeName = (hostname: string): boolean =>
  hostname === hostname.trim() &&
  !reservedNames.includes(hostname) &&
  !idPattern.test(hostname) &&
  !unusablePattern.test(hostname);
