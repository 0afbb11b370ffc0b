// The schema of a fleet document. It is built from the input schemas of the mutations, so that the two never
// diverge.

import * as z from 'zod';
import { isPinLabel } from '../../../../shared/service-pins.ts';
import { optional } from '../../../operations/input.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import {
  clusterNameSchema,
  joinAddressFields,
  swarmInitFields,
} from '../../../swarm/clusters/actions/init.ts';
import { networkOptionsSchema } from '../../../swarm/networks/create.ts';
import { labelKeySchema, pinLabelIssue } from '../../../swarm/nodes/labels.ts';
import { createServiceFields, replicasFitMode, replicasModeIssue } from '../../../swarm/services/create.ts';
import { stackNameSchema, stackSourceFields } from '../../deploy/stacks/source.ts';

/** The only supported version of the format. */
export const documentVersion = 1;

const matchSchema = z
  .object({
    name: optional(referenceSchema).describe('Name of the host; `*` matches any characters.'),
    engineLabels: optional(z.record(z.string(), z.string())).describe(
      'Labels of the host’s engine (`dockerd --label`).',
    ),
  })
  .refine(({ name, engineLabels }) => name !== null || Object.keys(engineLabels ?? {}).length > 0, {
    message: 'matches every host; set name or engineLabels, or name "*" if you mean all',
  });

const nodeSchema = z
  .object({
    host: optional(referenceSchema).describe('One host, by name or id. Overrides `match`.'),
    match: optional(matchSchema).describe('All enrolled hosts that match these conditions.'),
    role: z.enum(['MANAGER', 'WORKER']),
    availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN']), 'ACTIVE'),
    labels: optional(
      z
        .record(labelKeySchema, z.string().max(4_096).nullable())
        .refine((labels) => !Object.keys(labels).some(isPinLabel), pinLabelIssue),
    ).describe('Node labels. Null removes a label. Labels you leave out stay.'),
    ...joinAddressFields,
  })
  .refine(({ host, match: conditions }) => (host === null) !== (conditions === null), {
    message: 'must have either host or match',
  });

const serviceSchema = z.object(createServiceFields).refine(replicasFitMode, replicasModeIssue);

const stackSchema = z.object({
  name: stackNameSchema,
  files: z
    .array(z.string().min(1).max(4_096))
    .min(1, 'must name a stack file')
    .max(50)
    .describe('Stack files, beginning at this document. `skep` sends them each time.'),
  hostFolder: stackSourceFields.folder.describe(
    'Folder on the nodes for bind mounts such as ./data. `skep` sends it as `folder`.',
  ),
  prune: optional(z.boolean(), false).describe('Remove services that the files no longer have.'),
});

export const fleetDocumentSchema = z.object({
  skepFleet: z.literal(documentVersion).describe('Version of this format.'),
  cluster: clusterNameSchema.describe(
    'Name or id. If no cluster has this name, Skep creates it on the first manager.',
  ),
  ...swarmInitFields,
  nodes: z.array(nodeSchema).min(1, 'must name at least one host').max(1_000),
  networks: optional(z.array(networkOptionsSchema).max(500), []),
  services: optional(z.array(serviceSchema).max(500), []),
  stacks: optional(z.array(stackSchema).max(100), []),
});

/** The subset of JSON Schema that is used here. */
export type JsonSchema = {
  type?: string;
  properties?: Record<string, JsonSchema>;
  items?: JsonSchema;
  anyOf?: JsonSchema[];
  enum?: unknown[];
  additionalProperties?: unknown;
};

const labelMapJsonSchema: JsonSchema = { type: 'object', additionalProperties: { type: 'string' } };
/** These lists of keys and values may also be written as maps. */
export const labelListFields = ['labels', 'containerLabels'] as const;

const allowLabelMaps = (list: JsonSchema | undefined): void => {
  const properties = list?.anyOf?.find(({ type }) => type === 'array')?.items?.properties ?? {};
  for (const name of labelListFields)
    if (properties[name]) properties[name] = { anyOf: [labelMapJsonSchema, properties[name]] };
};

/** Builds the JSON Schema of the input. It rejects unknown keys. */
const buildJsonSchema = (): JsonSchema => {
  const schema = z.toJSONSchema(fleetDocumentSchema, {
    io: 'input',
    override: ({ jsonSchema }) => {
      if (jsonSchema.properties) jsonSchema.additionalProperties = false;
    },
  }) as JsonSchema;
  allowLabelMaps(schema.properties?.networks);
  allowLabelMaps(schema.properties?.services);
  return schema;
};

let cachedJsonSchema: JsonSchema | null = null;
/** Builds the schema on first use, because building it would delay the server's start. */
export const getDocumentJsonSchema = (): JsonSchema => {
  cachedJsonSchema ??= buildJsonSchema();
  return cachedJsonSchema;
};

const toKebabCase = (word: string): string => word.toLowerCase().replaceAll('_', '-');

/** Builds `docs/fleet.schema.json` for editors. It also accepts enum values in lowercase kebab case. */
export const buildPublishedJsonSchema = (): object =>
  JSON.parse(JSON.stringify(getDocumentJsonSchema()), (key, value) =>
    key === 'enum' && Array.isArray(value)
      ? [...value, ...value.flatMap((word) => (typeof word === 'string' ? [toKebabCase(word)] : []))]
      : value,
  );
