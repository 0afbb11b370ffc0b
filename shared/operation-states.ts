// The states of an operation. The client package is self-contained and has its own list in client/perform.ts.

/** UNKNOWN means that an effect is not confirmed yet, and the server is still checking. */
export const openStates = ['QUEUED', 'RUNNING', 'CANCELLING', 'UNKNOWN'] as const;
export const finalStates = ['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'UNRESOLVED'] as const;

export type OpenState = (typeof openStates)[number];
export type FinalState = (typeof finalStates)[number];
export type OperationState = OpenState | FinalState;

export const isOpen = (state: string): state is OpenState => openStates.some((open) => open === state);

/** Whether an operation in this state can no longer change. */
export const isFinal = (state: string): state is FinalState => finalStates.some((final) => final === state);

/** Tasks can start and crash later, so a full count would contradict the failure of its operation. */
export const isProgressMisleading = (
  state: string,
  { done, total }: { done: number; total: number },
): boolean => state === 'FAILED' && done >= total;
