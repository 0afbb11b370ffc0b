// Formats the kind of a service for `skep` and the console.

/** Returns a text such as `probably once (it exits with code 0 and is not restarted)`. */
export const formatServiceKind = ({
  kind,
  isCertain,
  reason,
}: {
  kind: string;
  isCertain: boolean;
  reason: string;
}): string => `${isCertain ? '' : 'probably '}${kind.toLowerCase()} (${reason})`;
