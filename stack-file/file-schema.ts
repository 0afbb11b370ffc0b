// The schema of a stack file: its services, networks, volumes, secrets and configs.

import {
  boolean,
  either,
  type Infer,
  list,
  mapping,
  object,
  type Schema,
  since,
  string,
  transform,
} from './schema.ts';
import { labelsSchema, nullSchema, optionsSchema, serviceSchema } from './service-schema.ts';

type External = { external: boolean; name?: string | undefined };
const externalSchema: Schema<External> = either(
  transform(boolean, (value) => ({ external: value })),
  transform(object({ name: string }), ({ name }) => ({ external: true, name })),
);

const networkSchema = object(
  {
    name: since(5, string),
    driver: string,
    driver_opts: optionsSchema,
    ipam: object({ driver: string, config: list(object({ subnet: string })) }),
    external: externalSchema,
    internal: boolean,
    attachable: since(2, boolean),
    labels: labelsSchema,
  },
  { extra: 7 },
);
const volumeSchema = object(
  {
    name: since(4, string),
    driver: string,
    driver_opts: optionsSchema,
    external: externalSchema,
    labels: labelsSchema,
    'x-cluster-spec': since(10, { kinds: { mapping: () => undefined } }),
  },
  { extra: 7 },
);
/** The fields that secrets and configs share. */
const secretOrConfigFields = {
  name: since(5, string),
  file: string,
  /** The variable that has the value. Like `content`, this comes from Compose. */
  environment: string,
  external: either(
    transform(boolean, (value): External => ({ external: value })),
    transform(
      object({ name: string }, { extra: 'drop' }),
      ({ name }): External => ({ external: true, name }),
    ),
  ),
  labels: labelsSchema,
  template_driver: since(8, string),
};
const secretSchema = object(
  { ...secretOrConfigFields, driver: since(8, string), driver_opts: since(8, optionsSchema) },
  { extra: 7 },
);
const configSchema = object({ ...secretOrConfigFields, content: string }, { extra: 7 });

const orEmpty = <Result>(schema: Schema<Result>): Schema<Result> =>
  either(
    schema,
    transform(nullSchema, () => ({}) as Result),
  );

const namePattern = /^[\w.-]+$/;
export const stackFileSchema = object(
  {
    version: string,
    services: mapping(serviceSchema, namePattern),
    networks: mapping(orEmpty(networkSchema)),
    volumes: mapping(orEmpty(volumeSchema), namePattern),
    secrets: since(1, mapping(secretSchema, namePattern)),
    configs: since(3, mapping(configSchema, namePattern)),
  },
  { extra: 4 },
);

export type StackFile = Infer<typeof stackFileSchema>;
export type Network = Infer<typeof networkSchema>;
export type Volume = Infer<typeof volumeSchema>;
export type SecretOrConfig = Infer<typeof secretSchema> & Infer<typeof configSchema>;
