// The handlers of agents' requests that features provide to a session.
import type { ParsedRequest, RequestResult } from '../../../protocol/messages.ts';
import type { Overlap } from '../../../protocol/overlaps.ts';
import type { AgentConnection } from './agent-connections.ts';

/** @throws Failure with the reason if the host may not leave. */
export type RequestLeave = (
  connection: Pick<AgentConnection, 'hostId' | 'bootId'>,
  request: ParsedRequest<'leave'>,
) => Promise<RequestResult<'leave'>>;

/** Resolves when the overlaps on protected data are stored. */
export type ReceiveOverlaps = (
  hostId: string,
  overlaps: readonly Overlap[],
) => Promise<RequestResult<'overlaps'>>;
