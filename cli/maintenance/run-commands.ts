// Leads a maintenance with commands to its end: asks for each node, runs the command for it, and reports the result.
import { isFinal } from '../../shared/operation-states.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { CliError, usageError } from '../cli-error.ts';
import type { ExitStatus } from '../exit-codes.ts';
import { followOperation } from '../follow-operation.ts';
import { MaintenanceCommandsDocument, OperationByIdDocument } from '../generated/documents.ts';
import { formatError } from '../output/format-finding.ts';
import { createProgressReporter } from '../output/progress.ts';
import type { PrintedWarnings } from '../output/warnings.ts';
import { type ActionOptions, listTargetNames, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { type Report, reportCommand } from './report-command.ts';
import { type CommandResult, runCommand, type StartedNode } from './run-command.ts';

type Job = {
  id: string;
  command: string;
  env: NodeJS.ProcessEnv;
  /** They apply to the commands that are repeated. */
  options?: Pick<ActionOptions, 'reason' | 'override'>;
  printedWarnings?: PrintedWarnings | undefined;
};

/** ssh exits with this code when the reboot closes its connection, but also when it cannot connect. */
const sshErrorCode = 255;

const readMaintenance = async (session: Session, id: string) => {
  const { operation } = await session.request(MaintenanceCommandsDocument, { id });
  const { maintenance, targets = [] } = operation ?? {};
  if (!maintenance?.hasCommands)
    throw usageError(
      `Operation ${id} is not a maintenance with commands.`,
      'Start one: skep maintenance roll --exec',
    );
  const repeated = maintenance.nodes.filter(
    (node) =>
      node.wentOn === null &&
      (node.commandState === 'RUNNING' || node.commandState === 'FAILED') &&
      targets.some((target) => target.id === node.id && target.state === 'RUNNING'),
  );
  return { ...maintenance, repeated };
};

const describeFailedCommand = ({ hostname }: StartedNode, { code, text }: CommandResult): string =>
  formatError(
    'COMMAND_FAILED',
    `The command for ${toSingleLine(hostname)} ${text}. The node stays drained, and no other node starts.`,
    code === sshErrorCode
      ? 'If the command reboots the node, start the maintenance with --proceed reboot'
      : null,
  );

/** @returns the reports that did not succeed, and whether a command failed. */
const runAllCommands = async (
  session: Session,
  { id, command, env, options }: Job,
): Promise<{ failures: Report[]; hasFailed: boolean }> => {
  const { proceed, maxUnavailable, repeated } = await readMaintenance(session, id);
  const failures: Report[] = [];
  const stop = new AbortController();
  const stopped = AbortSignal.any([session.signal, stop.signal]);
  const fail = (report: Report): void => {
    if (!stopped.aborted || report.state === 'FAILED') failures.push(report);
    stop.abort();
  };

  const maintain = async (node: StartedNode): Promise<void> => {
    // The server may grant a node before it learns of the failure or the interruption.
    const mayStart = !stopped.aborted;
    if (mayStart && !session.quiet) session.err(`Running the command for ${toSingleLine(node.hostname)}`);
    const stdio = { hasStdin: maxUnavailable === 1, hasStdout: session.format !== 'json' && !session.quiet };
    const result = mayStart
      ? await runCommand(command, node, { env, ...stdio })
      : { code: null, text: 'was not started' };
    const mayReboot = result.code === sshErrorCode && proceed === 'REBOOT' && !session.signal.aborted;
    const isDone = result.code === 0 || mayReboot;
    if (mayReboot && !session.quiet)
      session.err(
        `The command ${result.text}. That counts as a success if ${toSingleLine(node.hostname)} reboots.`,
      );
    if (!isDone) {
      session.err(describeFailedCommand(node, result));
      stop.abort();
    }
    const report = await reportCommand(
      session,
      { operation: id, nodes: [node.nodeId], command: isDone ? 'DONE' : 'FAILED' },
      session.signal,
    );
    if (report.state !== 'SUCCEEDED') fail(report);
  };

  const running = new Set<Promise<void>>();
  const errors: unknown[] = [];
  const onError = (error: unknown): void => {
    errors.push(error);
    stop.abort();
  };
  while (!stopped.aborted) {
    const again = repeated.shift();
    const input = {
      operation: id,
      command: 'START' as const,
      ...(again && { nodes: [again.id], ...options }),
    };
    const report = await reportCommand(session, input, stopped).catch(onError);
    const isAlreadyReported = stopped.aborted && report?.failure?.code === 'COMMAND_FAILED';
    if (report && report.state !== 'SUCCEEDED' && !isAlreadyReported) fail(report);
    if (!report?.startedNode) break;
    const work: Promise<void> = maintain(report.startedNode)
      .catch(onError)
      .finally(() => running.delete(work));
    running.add(work);
    if (running.size >= maxUnavailable) await Promise.race(running);
  }
  await Promise.all(running);
  if (errors.length > 0) throw errors[0];
  return { failures, hasFailed: stopped.aborted };
};

const printHowToContinue = (session: Session, { id, command }: Job): void => {
  session.err('The maintenance stays open. See its state: skep maintenance show');
  session.err(
    sh`To repeat an unfinished command, and continue: skep maintenance exec ${command} --operation ${id}`,
  );
  session.err(sh`To end it, and activate its nodes: skep op cancel ${id}`);
};

export const runMaintenanceCommands = async (session: Session, job: Job): Promise<ExitStatus> => {
  const { id, printedWarnings = new Set() } = job;
  // A progress bar would overwrite the output of the commands.
  const progress = createProgressReporter({ ...session, isTerminal: false }, printedWarnings);
  const finished = new AbortController();
  const showProgress = async (): Promise<void> => {
    for await (const update of followOperation(session, id, {
      signal: finished.signal,
      alreadyReceived: true,
    }))
      progress.show(update);
  };
  showProgress().catch(() => undefined);
  try {
    const { failures, hasFailed } = await runAllCommands(session, job);
    const { operation } = session.signal.aborted ? {} : await session.request(OperationByIdDocument, { id });
    if (operation && isFinal(operation.state)) {
      progress.showLastSteps(operation);
      return await reportResult(session, { operation, payload: operation, printedWarnings }, listTargetNames);
    }
    let status: ExitStatus = hasFailed ? 'failed' : 'open';
    for (const report of failures) {
      if (report.state === 'CANCELLED')
        session.err(
          'Error: Another client has taken this maintenance over, or the request for a node was cancelled.',
        );
      else status = await reportResult(session, { operation: report, payload: report });
    }
    if (status !== 'refused') printHowToContinue(session, job);
    return session.signal.aborted ? 'interrupted' : status;
  } catch (error) {
    if (!(error instanceof CliError)) printHowToContinue(session, job);
    throw error;
  } finally {
    finished.abort();
    progress.end();
  }
};
