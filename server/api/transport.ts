// What the endpoints for GraphQL have in common, over HTTP and over WebSockets.

import type { Deps } from '../graphql/context.ts';
import type { Log } from '../platform/log.ts';
import type { AdmitRequest } from './admit-document.ts';
import type { Authenticate, CredentialsOf } from './authenticate.ts';
import type { ReadDocument } from './document.ts';
import type { SlowReaders } from './live/slow-readers.ts';
import type { Origins } from './origins.ts';

export type Transport = {
  parts: Deps;
  credentialsOf: CredentialsOf;
  authenticate: Authenticate;
  read: ReadDocument;
  admit: AdmitRequest;
  origins: Origins;
  slowReaders: SlowReaders;
  log: Log;
};
