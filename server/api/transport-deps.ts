// Defines the dependencies that the HTTP and WebSocket endpoints for GraphQL share.

import type { Deps } from '../graphql/context.ts';
import type { Log } from '../platform/log.ts';
import type { AdmitRequest } from './admit-document.ts';
import type { Authenticate, ReadCredentials } from './authenticate.ts';
import type { ReadDocument } from './document.ts';
import type { SlowReaders } from './live/slow-readers.ts';
import type { OriginPolicy } from './origins.ts';
import type { RequestBudget } from './request-budget.ts';

export type TransportDeps = {
  deps: Deps;
  readCredentials: ReadCredentials;
  authenticate: Authenticate;
  readDocument: ReadDocument;
  admit: AdmitRequest;
  budget: RequestBudget;
  origins: OriginPolicy;
  slowReaders: SlowReaders;
  log: Log;
};
