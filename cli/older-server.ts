// Keeps commands working with older servers. Only this file and legacy-wording.ts parse the text of their messages.

const unknownCoordinatePattern =
  /^(?:Unknown type "(?<type>\w+)"|Cannot query field "(?<field>\w+)" on type "(?<parent>\w+)"|Unknown argument "(?<argument>\w+)" on field "(?<owner>[\w.]+)")/;

/** Returns what the server's schema lacks, such as `Subject`, `Node.health` or `Query.stacks(allowStale:)`. */
export const findUnknownCoordinate = (error: unknown): string | null => {
  const groups = error instanceof Error ? unknownCoordinatePattern.exec(error.message)?.groups : undefined;
  if (!groups) return null;
  if (groups.field) return `${groups.parent}.${groups.field}`;
  return groups.type ?? `${groups.owner}(${groups.argument}:)`;
};

/** Whether a server rejected the input `queue` of a deployment, before it executed anything. */
export const lacksDeployQueue = (error: unknown): boolean =>
  error instanceof Error &&
  /field "queue"/i.test(error.message) &&
  error.message.includes('DeployStackInput');

/** Whether a server rejected the field `machine` of an audit filter. */
export const lacksMachineFilter = (error: unknown): boolean =>
  error instanceof Error && /field "machine"/i.test(error.message) && error.message.includes('AuditFilter');

/** A fallback for `OperationStep.waitReason`. The detail has the form `0 of 2 tasks run: REASON`. */
export const parseOlderServerWaitReason = (detail: string): string | null =>
  /^[^:]*: (.+)$/s.exec(detail)?.[1] ?? null;

/** A fallback for `ReadinessFinding.groupKey`. */
export const deriveOlderServerGroupKey = (message: string, hostName: string): string =>
  message.replace(`host ${hostName} `, 'host ');

/** Whether a server rejected a whole query, because it lacks the root field or the type of a fragment. */
export const isUnknownQueryError = (error: unknown): boolean =>
  /^(?:Query\.)?\w+$/.test(findUnknownCoordinate(error) ?? '');

/** Whether a server rejected a request for a type, field, argument or input field that its schema lacks. */
export const isSchemaMismatch = (error: Error): boolean =>
  findUnknownCoordinate(error) !== null ||
  /Field "\w+" is not defined by type |not to include unknown field "/.test(error.message);
