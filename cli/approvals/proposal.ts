// Decides which requirements of stacks a command approves, and formats that list for the user to confirm.
import { sh } from '../../shared/shell-quote.ts';
import { canonicalizePath } from '../../shared/spec-policy/host-paths.ts';
import { usageError } from '../cli-error.ts';
import type { ApprovalResourceInput, RequirementFieldsFragment } from '../generated/documents.ts';
import { formatTable } from '../output/print.ts';

export type Requirement = RequirementFieldsFragment;

export type ProposalItem = Requirement & {
  /** `keep`: approved already. `skip`: amounts to root, and was not named. `refuse`: the caller cannot approve it. */
  action: 'approve' | 'keep' | 'skip' | 'refuse';
  /** Who may use it, if it amounts to root and is approved now. */
  grantees: string[] | null;
};

/** The resources that amount to root and were named explicitly, and who may use them. */
export type RootSelection = { names: readonly string[]; grantees: string[] };

/** Docker accepts a path in several spellings, and a capability in any letter case, with or without its prefix. */
export const hasName = ({ kind, name }: Pick<Requirement, 'kind' | 'name'>, text: string): boolean => {
  if (name === null) return false;
  if (kind === 'HOST_PATH') return text.startsWith('/') && canonicalizePath(name) === canonicalizePath(text);
  const normalize = (value: string): string => value.toUpperCase().replace(/^CAP_/, '');
  return kind === 'CAPABILITY' ? normalize(name) === normalize(text) : name === text;
};

const chooseAction = (requirement: Requirement, isNamed: boolean): ProposalItem['action'] => {
  if (requirement.approvals.length > 0 && !isNamed) return 'keep';
  if (requirement.obstacle !== null && (isNamed || requirement.rootReason === null)) return 'refuse';
  return requirement.rootReason === null || isNamed ? 'approve' : 'skip';
};

/** @throws CliError BAD_USAGE if a name selects nothing that amounts to root. */
export const createProposal = (
  requirements: readonly Requirement[],
  { names, grantees }: RootSelection = { names: [], grantees: [] },
): ProposalItem[] => {
  const roots = requirements.filter(({ rootReason }) => rootReason !== null);
  const unknown = names.find((name) => !roots.some((root) => hasName(root, name)));
  if (unknown !== undefined)
    throw usageError(
      `The stack uses nothing named ${unknown} that amounts to root.`,
      roots.length > 0
        ? `Choose from: ${roots.map(({ name }) => name).join(', ')}`
        : 'Leave out --root and --for',
    );
  return requirements.map((requirement) => {
    const isNamed = requirement.rootReason !== null && names.some((name) => hasName(requirement, name));
    return {
      ...requirement,
      action: chooseAction(requirement, isNamed),
      grantees: isNamed ? grantees : null,
    };
  });
};

export const listApproved = (proposal: readonly ProposalItem[]): ProposalItem[] =>
  proposal.filter(({ action }) => action === 'approve');

/** The id pins each network, secret and config to the one that was shown. */
export const toResourceInputs = (proposal: readonly ProposalItem[]): ApprovalResourceInput[] =>
  listApproved(proposal).flatMap(({ kind, name, readOnly, objectId, grantees }) =>
    kind === null || name === null ? [] : [{ kind, name, readOnly, objectId, grantees }],
  );

const formatNote = ({
  action,
  approvals,
  grantees,
  obstacle,
  ownerStack,
  rootReason,
}: ProposalItem): string => {
  if (action === 'refuse') return obstacle ?? '';
  if (rootReason === null) return ownerStack === null ? '' : `belongs to the stack ${ownerStack}`;
  const users = grantees ?? approvals.flatMap((approval) => approval.grantees ?? []).map(({ name }) => name);
  return `amounts to root: ${rootReason}${users.length > 0 ? `; only for ${users.join(', ')}` : ''}`;
};

export const formatProposal = (proposal: readonly ProposalItem[]): string =>
  formatTable(
    ['ACTION', 'STACK', 'RESOURCE', 'SERVICES', 'NOTE'],
    proposal.map((item) => [
      item.action,
      item.stack,
      item.description,
      item.services.join(', '),
      formatNote(item),
    ]),
  );

/** Returns the flags that approve what was skipped, or null if nothing was. */
export const formatRootFlags = (proposal: readonly ProposalItem[]): string | null => {
  const names = new Set(proposal.flatMap(({ action, name }) => (action === 'skip' && name ? [name] : [])));
  return names.size > 0
    ? `${[...names].map((name) => sh`--root ${name}`).join(' ')} --for KEY_OR_USER`
    : null;
};
