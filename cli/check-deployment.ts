// The plan of a stack has no safety checks and no deadline, so a dry run of its deployment checks these.
import { requiresConfirmation } from '../shared/confirmation.ts';
import { CliError } from './cli-error.ts';
import {
  DeployStackDocument,
  type DeployStackInput,
  type OperationFieldsFragment,
  type PlanStackQuery,
} from './generated/documents.ts';
import { type ActionOptions, performAction } from './run-action.ts';
import type { Session } from './session.ts';

/** Returns null if the dry run could add nothing to the plan, or if the caller may only plan. */
export const checkDeployment = async (
  session: Session,
  { clusterWarnings = [], steps }: NonNullable<PlanStackQuery['planStack']>,
  input: DeployStackInput,
  options: ActionOptions,
): Promise<OperationFieldsFragment | null> => {
  // Only the dry run knows whether a service contradicts its pin, starts on a deleted volume or makes room for another.
  const changesService = steps.some(({ kind, action }) => kind === 'SERVICE' && action !== 'KEEP');
  const mayRiskData = changesService || clusterWarnings.some(requiresConfirmation);
  if (!mayRiskData && input.deadlineSeconds == null) return null;
  try {
    const { operation } = await performAction(session, DeployStackDocument, input, {
      ...options,
      dryRun: true,
    });
    return operation;
  } catch (error) {
    if (error instanceof CliError && error.code === 'FORBIDDEN') return null;
    throw error;
  }
};
