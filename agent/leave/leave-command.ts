// `skep-agent leave`: makes the running agent of an ephemeral host ask for its decommission.
import { accessSync, constants } from 'node:fs';
import { parseArgs } from 'node:util';
import { leaveDeadlineSchema } from '../../protocol/messages.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { ConfigError, defaultStateFolder } from '../config.ts';
import { readMembership } from '../link/identity.ts';
import { sendLeaveRequest } from './leave-socket.ts';
import { defaultDeadlineSeconds, type LeaveOutcome } from './request-leave.ts';

const parseDeadlineSeconds = (text: string): number => {
  const [, amount, unit] = /^(\d+)\s*(s|m)?$/i.exec(text.trim()) ?? [];
  const { data } = leaveDeadlineSchema.safeParse(Number(amount) * (unit?.toLowerCase() === 'm' ? 60 : 1));
  if (data === undefined) throw new ConfigError('--deadline takes a time from 1s to 60m, such as 25s');
  return data;
};

const readOptions = (args: readonly string[]): { state?: string; deadline?: string } => {
  try {
    return parseArgs({
      args: [...args],
      options: { state: { type: 'string' }, deadline: { type: 'string' } },
    }).values;
  } catch (error) {
    throw new ConfigError(getErrorMessage(error));
  }
};

const canEnter = (folder: string): boolean => {
  try {
    accessSync(folder, constants.X_OK);
    return true;
  } catch (error) {
    // A missing folder is reported as an agent that is not enrolled.
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
};

const refuse = (message: string): LeaveOutcome => ({ hasLeft: false, message });

/** @throws ConfigError */
export async function runLeaveCommand(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<LeaveOutcome> {
  const { state = environment.SKEP_AGENT_STATE || defaultStateFolder, deadline } = readOptions(args);
  const deadlineSeconds = deadline === undefined ? defaultDeadlineSeconds : parseDeadlineSeconds(deadline);
  if (!canEnter(state))
    return refuse(`You may not read ${state}. Run: sudo "$(command -v skep-agent)" leave`);
  const membership = readMembership(state);
  if (!membership)
    return refuse(
      `No enrolled agent has its state in ${state}. If it uses another folder, add --state FOLDER.`,
    );
  if (!membership.isEphemeral)
    return refuse(
      'This host is not ephemeral, so it may not leave by itself, and nothing was changed. ' +
        'To take it out of its cluster, use "skep decommission" with its name, from any computer.',
    );
  return sendLeaveRequest(state, deadlineSeconds).catch((error: unknown) =>
    refuse(`The agent does not answer (${getErrorMessage(error)}). Start it, then run this command again.`),
  );
}
