// Sends a user's GraphQL document for `skep api`, prints each response, and derives the exit status.
import {
  getOperationAST,
  type OperationDefinitionNode,
  OperationTypeNode,
  parse,
  print,
  separateOperations,
} from 'graphql';
import { SkepError } from '../client/errors.ts';
import { makeResumable } from '../client/make-resumable.ts';
import { getErrorMessage } from '../shared/error-message.ts';
import { isOpen } from '../shared/operation-states.ts';
import { checkVariables } from './check-variables.ts';
import { CliError, usageError } from './cli-error.ts';
import { type ExitStatus, exitStatusFromOperation } from './exit-codes.ts';
import { observeMutation } from './observe-mutation.ts';
import { formatError } from './output/format-finding.ts';
import type { Session } from './session.ts';

type Request = { query: string; variables: Record<string, unknown> };

const selectOperation = (
  text: string,
  name: string | undefined,
): { operation: OperationDefinitionNode; query: string } => {
  let document: ReturnType<typeof parse>;
  try {
    document = parse(text);
  } catch (error) {
    throw usageError(
      `The document is not GraphQL. ${getErrorMessage(error)}`,
      'To read a file, use: skep api @FILE',
    );
  }
  const operation = getOperationAST(document, name);
  if (!operation)
    throw usageError(
      name === undefined ? 'The document must have one operation.' : `The document has no operation ${name}.`,
      'Choose one with --operation-name',
    );
  const selected = separateOperations(document)[operation.name?.value ?? ''] ?? document;
  return { operation, query: print(selected) };
};

/** JSON escapes the C0 controls. A terminal would also act on those that are escaped here. */
const printJson = (value: unknown, indent: number): void =>
  void process.stdout.write(
    `${JSON.stringify(value, null, indent).replace(/[\u007f-\u009f]/g, (char) => `\\u00${char.charCodeAt(0).toString(16)}`)}\n`,
  );

const followSubscription = async (session: Session, request: Request): Promise<ExitStatus> => {
  const { query, variables, splitEvent } = makeResumable(request.query, request.variables);
  const { webSocketBlocked } = session.transport;
  const signal = AbortSignal.any([session.signal, webSocketBlocked]);
  const onLine = (isConnected: boolean): void => {
    if (!isConnected && !signal.aborted) session.err('Connection to the server lost; reconnecting');
  };
  const client = await session.getClient();
  // Without this, a wrong address would look like a quiet subscription.
  await client.request('{ __typename }', {}, { signal });
  for await (const event of client.subscribe(query, variables, { signal, onLine }))
    printJson({ data: splitEvent(event).data }, 0);
  webSocketBlocked.throwIfAborted();
  return 'succeeded';
};

const runMutation = async (session: Session, request: Request, waits: boolean): Promise<ExitStatus> => {
  const client = await session.getClient();
  const { query, variables, splitResponse } = await observeMutation(client, request, waits);
  const send = waits ? client.perform : client.request;
  const response = await send(query, variables, { signal: session.signal }).catch((error: unknown) => {
    if (session.signal.aborted)
      throw new CliError(
        'interrupted',
        'INTERRUPTED',
        'Stopped waiting. The change may have started.',
        'List open operations: skep op ls --open',
      );
    // For an operation that has not succeeded, the client itself creates the error.
    if (error instanceof SkepError && error.status === null && error.data) return error.data as object;
    throw error instanceof SkepError && error.data
      ? new SkepError(error.errors, splitResponse(error.data).data, error.status)
      : error;
  });
  const { data, operation } = splitResponse(response);
  printJson({ data }, 2);
  if (!operation) return 'open';
  const { id, state, failure } = operation;
  if (state !== 'SUCCEEDED' && !isOpen(state))
    session.err(
      formatError(
        failure?.code ?? state,
        failure?.title ?? `Operation ${id} is ${state}.`,
        failure?.hint ?? null,
      ),
    );
  return exitStatusFromOperation(operation);
};

export const sendDocument = async (
  session: Session,
  options: {
    text: string;
    variables: Record<string, unknown>;
    operationName: string | undefined;
    waits: boolean;
  },
): Promise<ExitStatus> => {
  const { operation, query } = selectOperation(options.text, options.operationName);
  for (const warning of checkVariables(operation, options.variables)) session.err(warning);
  const type = operation.operation;
  const request = { query, variables: options.variables };
  try {
    if (type === OperationTypeNode.SUBSCRIPTION) return await followSubscription(session, request);
    if (type === OperationTypeNode.MUTATION) return await runMutation(session, request, options.waits);
    const client = await session.getClient();
    printJson({ data: await client.request(query, request.variables, { signal: session.signal }) }, 2);
    return 'succeeded';
  } catch (error) {
    if (!(error instanceof SkepError)) throw error;
    printJson({ errors: error.errors, data: error.data }, type === OperationTypeNode.SUBSCRIPTION ? 0 : 2);
    // The usual report would blame the server's version for a mistake in the document.
    if (error.code === 'BAD_USER_INPUT') throw new CliError('usage', error.code, error.message, error.hint);
    throw error;
  }
};
