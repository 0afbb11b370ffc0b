// Schemas that the results of several commands share.
import * as z from 'zod/mini';
import { isObject, type Json } from '../../shared/json.ts';

export const strings = z.array(z.string());
export const stringMap = z.record(z.string(), z.string());

/** An object of Docker's API. It is not copied, because the server parses the fields that it needs later. */
export const dockerObject = z.custom<Json>(isObject);

/**
 * Types a result that the server does not read. It is not validated, because a change that took effect must not fail over
 * an unused value. Replace it with a schema before the server reads a field.
 */
export const unvalidated = <Result>(): z.ZodMiniType<Result> => z.custom<Result>();

/** Removing an object that is already gone succeeds too. */
export type RemoveResult = { removed: true };
