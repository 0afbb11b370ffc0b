// Parses the parameters of GET /audit/export, which are the fields of `AuditFilter` and a few of its own.
import * as z from 'zod';
import { redactText } from '../../shared/redact.ts';
import { Failure } from '../platform/failure.ts';
import { auditRecordPhases } from './record.ts';
import { joinTokenRoles } from './record-tags.ts';

const dateTimeSchema = z.iso.datetime({ offset: true }).transform((text) => new Date(text));
const idSchema = z.string().min(1).max(255);
const booleanSchema = z.stringbool({ truthy: ['true'], falsy: ['false'] });
const seqSchema = z
  .string()
  .regex(/^\d{1,9}$/, 'must be a sequence number')
  .transform(Number);
const splitList = (text: string): string[] => text.split(',').map((item) => item.trim());
const listSchema = z.string().min(1).max(1_000).transform(splitList);
const enumListSchema = <Value extends string>(values: readonly [Value, ...Value[]]) =>
  z
    .string()
    .max(1_000)
    .transform((text) => splitList(text.toUpperCase()))
    .pipe(z.array(z.enum(values)));

/** Their values are separated by commas, and those of a repeated parameter are added. */
const lists = {
  actions: listSchema,
  phase: enumListSchema(auditRecordPhases),
  overriddenChecks: listSchema,
  rotatedTokens: enumListSchema(joinTokenRoles),
};
/** A name can contain a comma. If one of these is repeated, each value gets a filter of its own. */
const references = {
  cluster: idSchema,
  node: idSchema,
  stack: idSchema,
  actor: idSchema,
  action: idSchema,
  outcome: idSchema,
  target: idSchema,
  machine: idSchema,
  operation: idSchema,
};
const querySchema = z
  .strictObject({
    format: z.enum(['ndjson', 'csv']),
    summary: booleanSchema,
    afterSeq: seqSchema,
    afterHash: z.string().regex(/^[\da-f]{64}$/, 'must be the hash of a record'),
    ...references,
    ...lists,
    includeCreatedKeys: booleanSchema,
    hasOverride: booleanSchema,
    isRefused: booleanSchema,
    since: dateTimeSchema,
    until: dateTimeSchema,
    from: dateTimeSchema,
    to: dateTimeSchema,
    fromSeq: seqSchema,
    toSeq: seqSchema,
  })
  .partial();

type ParsedQuery = z.infer<typeof querySchema>;
export type ExportFilter = Omit<ParsedQuery, 'format' | 'summary' | 'afterSeq' | 'afterHash'>;
export type ExportQuery = Omit<ParsedQuery, keyof ExportFilter> & {
  format: 'ndjson' | 'csv';
  /** A record must match one of them. */
  filters: ExportFilter[];
  /** The request, for its audit record. */
  input: object;
};

/** Each filter holds a page of records in memory. */
const maxFilters = 50;

const invalidParameter = (name: string, message: string, hint: string): Failure =>
  new Failure('BAD_USER_INPUT', `${redactText(name)}: ${redactText(message)}`, hint);

const parseParameters = (parameters: Record<string, string>): ParsedQuery => {
  const parsed = querySchema.safeParse(parameters);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw invalidParameter(
    issue?.code === 'unrecognized_keys' ? issue.keys.join(', ') : String(issue?.path[0]),
    issue?.message ?? 'invalid',
    `use format=ndjson or csv, and ${Object.keys(querySchema.shape).slice(1).join(', ')}`,
  );
};

/** @throws Failure BAD_USER_INPUT */
export const parseExportQuery = (url: string | undefined): ExportQuery => {
  const search = new URL(url ?? '/', 'http://localhost').searchParams;
  const repeated: Record<string, string[]> = {};
  let combinations: Record<string, string>[] = [{}];
  for (const name of new Set(search.keys())) {
    const distinct = [...new Set(search.getAll(name))];
    const values = Object.hasOwn(lists, name) ? [distinct.join()] : distinct;
    if (values.length > 1 && !Object.hasOwn(references, name))
      throw invalidParameter(name, 'has several values', 'give it only once');
    if (combinations.length * values.length > maxFilters)
      throw invalidParameter(
        name,
        `the repeated parameters have more than ${maxFilters} combinations`,
        'split the export',
      );
    if (values.length > 1) repeated[name] = values;
    combinations = combinations.flatMap((others) => values.map((value) => ({ ...others, [name]: value })));
  }
  const queries = combinations.map(parseParameters);
  const { format = 'ndjson', summary, afterSeq, afterHash } = queries[0] ?? {};
  if (afterHash !== undefined && afterSeq === undefined)
    throw invalidParameter('afterHash', 'needs afterSeq', 'add the sequence number of the same record');
  return {
    ...{ format, summary, afterSeq, afterHash },
    filters: queries.map(({ format: _, summary: __, afterSeq: ___, afterHash: ____, ...filter }) => filter),
    input: { format, ...queries[0], ...repeated },
  };
};
