// Keeps commands working with older servers. Only this file and legacy-wording.ts parse the text of their messages.

/** Fields that `skep` can do without. No other field that it selects may have one of these names. */
export const newerFields = [
  'waitReason',
  'childOperationId',
  'groupKey',
  'summary',
  'unchecked',
  'alternativeStep',
  'containerLogs',
  'recoveryPlan',
];

/** The fields of that sort that 0.2.0 lacks too. */
export const newestFields = [
  'isOwner',
  'grants',
  'refusalHint',
  'classification',
  'runStatus',
  'storedData',
  'lastService',
  'anonymousPath',
  'isShared',
  'rebuildLosses',
  'latestVersion',
  'commit',
];

/** The fields of that sort that 0.3.0 lacks too. */
export const fieldsAfter030 = [
  'failedDeployment',
  'additionalPermissions',
  'stepsAfterRebuild',
  'unchanged',
  'isSkipped',
  'skippedLineHosts',
  'isSuperseded',
  'memberships',
  'renames',
  'replaces',
  'retiredAt',
  'isEphemeral',
  'summaryParts',
  'parentOperationId',
  'revealedBy',
  'rotatedBy',
  'unknownSince',
  'rolledBackUpdates',
  'staleSince',
  'servicesStaleSince',
  'currentHostname',
  'isMovable',
  'syncWarnings',
  'join',
];

/** The fields of that sort that 0.4.0 lacks too. 0.5.0 lacks those of a maintenance, and then counts as 0.4.0. */
export const fieldsAfter040 = [
  'client',
  'engineVersionBefore',
  'engineVersionAfter',
  'hasCommands',
  'commandState',
];

/** Fragments that 0.3.0 cannot serve. They are left out as a whole, because other types have fields of the same names. */
export const fragmentsAfter030 = [
  'OperationDetails',
  'OperationSummary',
  'GuardDetails',
  'WarningDetails',
  'FailureDetails',
  'FailedSubjects',
  'ProblemDetails',
  'SubjectDetails',
  'StepDetails',
  'WebhookChanges',
  'EnrolmentJoinFields',
];

/** The fragments of that sort that 0.4.0 cannot serve either. 0.5.0 lacks the creators. */
export const fragmentsAfter040 = [
  'NodeHealthFields',
  'AdviceFields',
  'ApiKeyCreator',
  'AccountCreator',
  'WebhookCreator',
  'NotificationChannelCreator',
  'RepositoryCreator',
];

/** Matches each error that a server can report first about the fragments after 0.3.0. */
const missingDetailsPattern =
  /^(?:Cannot query field "(?:title|subjects|ask|flags)" on type "(?:GuardResult|Warning|Failure|NextStep)"|Cannot query field "changes" on type "Webhook"|Unknown type "(?:Subject|NextStep|EnrolmentJoin)")/;

/** 0: the server has all fields. 1: it is 0.4.0. 2: it is 0.3.0. 3: it is 0.2.0. 4: it is older. */
export type ServerAge = 0 | 1 | 2 | 3 | 4;

/** Returns the least age of a server that sends this error. It validates first, so nothing was executed. */
export const inferServerAge = (error: unknown): ServerAge => {
  const message = error instanceof Error ? error.message : '';
  const isRejected = (field: string): boolean => message.startsWith(`Cannot query field "${field}" `);
  if ([...fieldsAfter040, 'health', 'adviceCause', 'createdBy'].some(isRejected)) return 1;
  if (fieldsAfter030.some(isRejected) || missingDetailsPattern.test(message)) return 2;
  if (newestFields.some(isRejected)) return 3;
  return message.startsWith('Cannot query field "services" on type "Impact"') ||
    message.startsWith('Unknown argument "allowStale" on field "Query.stacks"') ||
    newerFields.some(isRejected)
    ? 4
    : 0;
};

export const lacksOperationByKey = (error: unknown): boolean =>
  error instanceof Error && error.message.startsWith('Cannot query field "operationByKey" ');

export const lacksDataProtection = (error: unknown): boolean =>
  error instanceof Error && error.message.startsWith('Cannot query field "protectData" ');

export const lacksProtectionLevel = (error: unknown): boolean =>
  error instanceof Error && error.message.startsWith('Cannot query field "protection" ');

export const lacksInvitations = (error: unknown): boolean =>
  error instanceof Error && error.message.startsWith('Cannot query field "hasPassword" on type "Account"');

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
  error instanceof Error &&
  /^(?:Cannot query field "\w+" on type "Query"|Unknown type ")/.test(error.message);
