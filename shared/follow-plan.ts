// Turns the result of planFollow into what a user confirms, and that into the input of followStack.

type Requirement<Kind> = {
  kind: Kind | null;
  name: string | null;
  readOnly: boolean;
  objectId: string | null;
  ownerStack: string | null;
  rootReason: string | null;
  isApproved: boolean;
  obstacle: string | null;
};

type Preview<Kind = unknown> = {
  stack: string;
  paths: readonly string[];
  status: string;
  isRunning: boolean;
  isFollowed: boolean;
  repositoryVariables: readonly string[];
  requirements: readonly Requirement<Kind>[];
  plan: { hasChanges: boolean; problems: readonly string[] };
};

/** `wait`: it is followed, and deploys once its variables are set. `refuse`: it cannot be followed as it is. */
export type FollowAction = 'deploy' | 'take over' | 'update' | 'keep' | 'wait' | 'refuse';

export const listNeededApprovals = <Item extends { isApproved: boolean }>({
  requirements,
}: {
  requirements: readonly Item[];
}): Item[] => requirements.filter(({ isApproved }) => !isApproved);

const isMissingObject = ({ kind, objectId, ownerStack }: Requirement<unknown>): boolean =>
  (kind === 'NETWORK' || kind === 'SECRET' || kind === 'CONFIG') && objectId === null && ownerStack === null;

/** Returns why the stack would not deploy. */
export const listFollowProblems = (preview: Preview): string[] => {
  const { problems } = preview.plan;
  // The plan names a missing object too, with its line and the command that creates it.
  const obstacles = listNeededApprovals(preview)
    .filter((requirement) => problems.length === 0 || !isMissingObject(requirement))
    .flatMap(({ obstacle }) => obstacle ?? []);
  return [...problems, ...obstacles];
};

export const getFollowAction = (preview: Preview): FollowAction => {
  const { status, isRunning, isFollowed, plan } = preview;
  if (status === 'MISSING_VARIABLES') return 'wait';
  if (status !== 'READY' || listFollowProblems(preview).length > 0) return 'refuse';
  if (!isRunning) return 'deploy';
  if (plan.hasChanges) return 'update';
  return isFollowed ? 'keep' : 'take over';
};

/**
 * The result carries the lists that were shown, so nothing that changed since is confirmed with them.
 * The user must have accepted each approval that amounts to root.
 */
export const toFollowedStack = <Kind>(preview: Preview<Kind>) => ({
  stack: preview.stack,
  paths: [...preview.paths],
  confirmedVariables: [...preview.repositoryVariables],
  approvals: listNeededApprovals(preview).flatMap(
    ({ kind, name, readOnly, objectId, ownerStack, rootReason }) =>
      kind === null || name === null
        ? []
        : [{ kind, name, readOnly, objectId, ownerStack, root: rootReason !== null }],
  ),
});

/** Returns a text such as `2 to create, 1 to update`, which is empty if nothing changes. */
export const countStepActions = (steps: readonly { action: string }[]): string =>
  ['CREATE', 'UPDATE', 'REMOVE']
    .map((action) => ({ action, count: steps.filter((step) => step.action === action).length }))
    .flatMap(({ action, count }) => (count > 0 ? `${count} to ${action.toLowerCase()}` : []))
    .join(', ');
