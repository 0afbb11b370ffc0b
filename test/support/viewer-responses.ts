// Reads everything that a key can read, with documents derived from schema.graphql.
import { readFileSync } from 'node:fs';
import {
  buildSchema,
  type GraphQLField,
  type GraphQLObjectType,
  getNamedType,
  isLeafType,
  isObjectType,
  isRequiredArgument,
} from 'graphql';
import { postGraphQL } from '../../lab/client.ts';
import { readEventRows } from './event-rows.ts';
import { subscribeSse } from './sse.ts';
import { until } from './until.ts';

type Field = GraphQLField<unknown, unknown>;
type ReadContext = { url: string; key: string; cluster: string; dir: string };

const schema = buildSchema(readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'));

const getRequiredArguments = ({ args }: Field): string[] =>
  args.filter(isRequiredArgument).map(({ name }) => name);

/** Lookups by id are left out: the lists return the same objects. */
const getReadableFields = (type: unknown): Field[] =>
  isObjectType(type)
    ? Object.values(type.getFields()).filter((field) =>
        getRequiredArguments(field).every((name) => name === 'cluster'),
      )
    : [];

const getLeafFieldNames = (type: unknown): string[] =>
  getReadableFields(type)
    .filter((field) => isLeafType(getNamedType(field.type)))
    .map(({ name }) => name);

const isWrapper = ({ name }: GraphQLObjectType): boolean => /(Connection|Edge)$/.test(name);

/** Every path of up to two fields, and beyond those the shortest path to each field of each type. */
const listFieldPaths = (): Field[][] => {
  const visited = new Set<Field>();
  const paths: Field[][] = [];
  const unwrap = (path: Field[]): Field[] => {
    const type = getNamedType(path.at(-1)?.type);
    const inner = isObjectType(type) && isWrapper(type) && (type.getFields().edges ?? type.getFields().node);
    return inner ? unwrap([...path, inner]) : path;
  };
  let level = getReadableFields(schema.getQueryType()).map((field) => unwrap([field]));
  for (let depth = 1; level.length > 0; depth += 1) {
    paths.push(...level);
    level = level.flatMap((path) =>
      getReadableFields(getNamedType(path.at(-1)?.type)).flatMap((field) => {
        if (isLeafType(getNamedType(field.type)) || (depth > 1 && visited.has(field))) return [];
        visited.add(field);
        return [unwrap([...path, field])];
      }),
    );
  }
  return paths;
};

/** @returns the response to each page of each query, by its document. */
export const readAllQueries = async ({ url, key, cluster }: ReadContext): Promise<Map<string, string>> => {
  const responses = new Map<string, string>();
  for (const [root, ...rest] of listFieldPaths()) {
    if (!root) continue;
    const leaves = getLeafFieldNames(getNamedType((rest.at(-1) ?? root).type)).join(' ');
    const selection = rest.reduceRight((inner, { name }) => `${name} { ${inner || '__typename'} }`, leaves);
    const isPaged = rest[0]?.name === 'edges';
    // Fields that query an agent cost too much for large pages.
    const pageSize = ['auditLog', 'operations'].includes(root.name) && rest.length < 4 ? 100 : 10;
    let after: string | null = null;
    do {
      const args = [
        ...getRequiredArguments(root).map(() => `cluster: "${cluster}"`),
        ...(isPaged ? [`first: ${pageSize}`, `after: ${JSON.stringify(after)}`] : []),
      ];
      const fields = `${selection}${isPaged ? ' pageInfo { hasNextPage endCursor }' : ''}`;
      const document = `{ ${root.name}${args.length > 0 ? `(${args.join(', ')})` : ''}${fields && ` { ${fields} }`} }`;
      const { body } = await postGraphQL(url, key, document);
      // A document that is invalid or too expensive would hide a leak.
      const refusal = body.errors?.find(({ path }: any) => path === undefined);
      if (refusal) throw new Error(`${document}: ${refusal.message}`);
      responses.set(document, JSON.stringify(body));
      const page: any = (body.data as any)?.[root.name]?.pageInfo;
      after = page?.hasNextPage ? page.endCursor : null;
    } while (after !== null);
  }
  return responses;
};

/** Omits objects that have their own query, except the one that the event is about. */
const listEventSelections = (type: unknown, depth: number): string[] =>
  getReadableFields(type).flatMap(({ name, type: fieldType }) => {
    const namedType = getNamedType(fieldType);
    if (isLeafType(namedType)) return [name];
    const hasQuery = /^(Cluster|Host|Node|Service|Network|Operation|AuditRecord|\w+Connection)$/.test(
      namedType.name,
    );
    const inner =
      depth < 3 && (depth === 0 || !hasQuery) && listEventSelections(namedType, depth + 1).join(' ');
    return inner ? [`${name} { ${inner} }`] : [];
  });

const topics: Readonly<Record<string, string>> = {
  auditRecorded: 'AUDIT',
  driftChanged: 'FLEET',
  gitSourceChanged: 'GIT_SOURCE',
};

/** @returns all stored events after the cursor, by the name of their subscription. */
export const readAllEvents = async (
  { url, key, dir }: ReadContext,
  cursor: string,
): Promise<Map<string, string>> => {
  const seq = Number(Buffer.from(cursor, 'base64url').toString().split(':').at(-1));
  const responses = new Map<string, string>();
  for (const { name, type } of getReadableFields(schema.getSubscriptionType())) {
    // Viewers cannot read logs, and Skep stores none.
    if (name === 'logLines') continue;
    const topic = topics[name] ?? name.replace('Changed', '').toUpperCase();
    const stored = (await readEventRows(dir)).filter((row) => row.topic === topic && row.seq > seq);
    const selections = listEventSelections(getNamedType(type), 0);
    const received: unknown[] = [];
    // One document with all fields would exceed the server's limit.
    for (const parity of [0, 1]) {
      const fields = selections.filter((_, index) => index % 2 === parity).join(' ');
      const stream = subscribeSse(url, key, `subscription { ${name}(after: "${cursor}") { ${fields} } }`);
      await until(() => stream.received.length >= stored.length || stream.ended(), `all events of ${name}`);
      if (stream.received.length < stored.length)
        throw new Error(`${name}: ${JSON.stringify(stream.errors)}`);
      stream.stop();
      received.push(stream.received, stream.errors);
    }
    responses.set(name, JSON.stringify(received));
  }
  return responses;
};
