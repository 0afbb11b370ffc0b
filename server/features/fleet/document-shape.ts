// What a fleet document may say: made of what the mutations take, so that the two never differ.

import * as z from 'zod';
import { optional } from '../../operations/input.ts';
import { clusterNameSchema, joinAddressFields, swarmInitFields } from '../../swarm/clusters/actions/init.ts';
import { createNetworkParts } from '../../swarm/networks/create.ts';
import { labelKey } from '../../swarm/nodes/labels.ts';
import { createServiceParts, replicasFitMode, replicasMisfit } from '../../swarm/services/create.ts';
import { stackName } from '../stacks/source.ts';

/** The one version of the schema that there is. */
export const documentVersion = 1;

const ref = z.string().trim().min(1, 'must not be empty').max(255);

const match = z
  .object({
    name: optional(ref).describe('Name of the host; `*` matches any characters.'),
    engineLabels: optional(z.record(z.string(), z.string())).describe(
      'Labels of the host’s engine (`dockerd --label`).',
    ),
  })
  .refine(({ name, engineLabels }) => name !== null || Object.keys(engineLabels ?? {}).length > 0, {
    message: 'matches every host; set name or engineLabels, or name "*" if you mean all',
  });

const node = z
  .object({
    host: optional(ref).describe('One host, by name or id. Overrides `match`.'),
    match: optional(match).describe('All enrolled hosts that match these conditions.'),
    role: z.enum(['MANAGER', 'WORKER']),
    availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN']), 'ACTIVE'),
    labels: optional(z.record(labelKey, z.string().max(4_096).nullable())).describe(
      'Node labels. Null removes a label. Labels you leave out stay.',
    ),
    ...joinAddressFields,
  })
  .refine(({ host, match: fitting }) => (host === null) !== (fitting === null), {
    message: 'must have either host or match',
  });

const service = z.object(createServiceParts).refine(replicasFitMode, replicasMisfit);

const stack = z.object({
  name: stackName,
  files: z
    .array(z.string().min(1).max(4_096))
    .min(1, 'must name a stack file')
    .max(50)
    .describe('Stack files, beginning at this document. `skep` sends them; Skep does not store them.'),
  prune: optional(z.boolean(), false).describe('Remove services that the files no longer have.'),
});

export const documentShape = z.object({
  skepFleet: z.literal(documentVersion).describe('Version of this format.'),
  cluster: clusterNameSchema.describe(
    'Name or id. If no cluster has this name, Skep creates it on the first manager.',
  ),
  ...swarmInitFields,
  nodes: z.array(node).min(1, 'must name at least one host').max(1_000),
  networks: optional(z.array(createNetworkParts).max(500), []),
  services: optional(z.array(service).max(500), []),
  stacks: optional(z.array(stack).max(100), []),
});

/** As far as it is used here; the values are JSON Schema’s. */
export type JsonSchema = {
  type?: string;
  properties?: Record<string, JsonSchema>;
  items?: JsonSchema;
  anyOf?: JsonSchema[];
  enum?: unknown[];
  additionalProperties?: unknown;
};

const labelMap: JsonSchema = { type: 'object', additionalProperties: { type: 'string' } };
/** Lists of key and value may be written as a map. */
export const labelLists = ['labels', 'containerLabels'] as const;

const withMaps = (list: JsonSchema | undefined): void => {
  const properties = list?.anyOf?.find(({ type }) => type === 'array')?.items?.properties ?? {};
  for (const name of labelLists)
    if (properties[name]) properties[name] = { anyOf: [labelMap, properties[name]] };
};

/** What a caller may write, as JSON Schema. Unknown keys are refused by it. */
const makeSchema = (): JsonSchema => {
  const schema = z.toJSONSchema(documentShape, {
    io: 'input',
    override: ({ jsonSchema }) => {
      if (jsonSchema.properties) jsonSchema.additionalProperties = false;
    },
  }) as JsonSchema;
  withMaps(schema.properties?.networks);
  withMaps(schema.properties?.services);
  return schema;
};

let made: JsonSchema | null = null;
/** Made when a document is read first: it takes longer than a server should to start. */
export const documentSchema = (): JsonSchema => {
  made ??= makeSchema();
  return made;
};

const kebab = (word: string): string => word.toLowerCase().replaceAll('_', '-');

/** `docs/fleet.schema.json`, for editors: words of enums may be written small, too. */
export const publishedSchema = (): object =>
  JSON.parse(JSON.stringify(documentSchema()), (key, value) =>
    key === 'enum' && Array.isArray(value)
      ? [...value, ...value.flatMap((word) => (typeof word === 'string' ? [kebab(word)] : []))]
      : value,
  );
