// Defines the maximum size of a request, which depends on the caller's permissions and on whether it contains
// stack files.
import { type DocumentNode, getOperationAST } from 'graphql';
import type { Principals } from '../access/principals.ts';
import type { Requester } from '../audit/actor.ts';
import { listRootFields } from './root-fields.ts';

/** This limit also applies to WebSocket messages. */
export const maxBodyBytes = 262_144;
/** The limit for callers who may create secrets or configs: the largest config in base64, plus a margin. */
export const maxValueBodyBytes = 1_572_864;
/** The limit for callers who may also deploy stacks: 16 MiB of configs in base64, plus the stack files. */
export const maxStackBodyBytes = 25_165_824;

const stackFields = ['planStack', 'stackRequirements', 'deployStack', 'planFleet', 'applyFleet'];

/**
 * The limits in bytes. `stack` applies to requests that pass `isStackRequest`, and is never less than
 * `other`.
 */
export type BodyLimits = { stack: number; other: number };

export const getBodyLimits = (
  { authorize }: Pick<Principals, 'authorize'>,
  { actor }: Requester,
): BodyLimits => {
  if (!authorize(actor, 'config:write', 'anywhere') && !authorize(actor, 'secret:write', 'anywhere'))
    return { stack: maxBodyBytes, other: maxBodyBytes };
  const stack = authorize(actor, 'service:write', 'anywhere') ? maxStackBodyBytes : maxValueBodyBytes;
  return { stack, other: maxValueBodyBytes };
};

/**
 * Only stack fields get the larger limit, because other fields store their input or pass it to an agent in
 * one message.
 */
export const isStackRequest = (document: DocumentNode, operationName: string | null | undefined): boolean => {
  const operation = getOperationAST(document, operationName);
  if (!operation) return false;
  return listRootFields(document.definitions, operation).every(({ name }) =>
    stackFields.includes(name.value),
  );
};

const [quote, backslash] = [0x22, 0x5c];
/** A request with 1,000 attachments and 10,000 variables needs a tenth of this. */
const maxStructureBytes = 1_048_576;

/** Returns the index of the closing quote. The native search suffices unless the string has an escaped quote. */
const findStringEnd = (json: Buffer, start: number): number => {
  const nextQuote = json.indexOf(quote, start);
  if (nextQuote < 0) return json.length;
  if (json[nextQuote - 1] !== backslash) return nextQuote;
  let index = start;
  while (index < json.length && json[index] !== quote) index += json[index] === backslash ? 2 : 1;
  return index;
};

/**
 * Whether nearly all of a large JSON text is inside strings, as file contents are. JSON.parse is fast for
 * strings, but would take seconds for millions of small values.
 */
export const isMostlyStrings = (json: Buffer): boolean => {
  let structureBytes = 0;
  for (let index = 0; index < json.length && structureBytes <= maxStructureBytes; index += 1) {
    structureBytes += 1;
    if (json[index] === quote) index = findStringEnd(json, index + 1);
  }
  return structureBytes <= maxStructureBytes;
};
