// Response schemas for secrets and configs. They never include the data.
import * as z from 'zod/mini';

const templatingSchema = z.nullish(z.object({ Name: z.nullish(z.string()) }));

/** GET /secrets and GET /configs. Other fields, such as `Data`, are stripped. */
export const secretsOrConfigsSchema = z.array(
  z.object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    Spec: z.object({
      Name: z.string(),
      Labels: z.nullish(z.record(z.string(), z.string())),
      Templating: templatingSchema,
    }),
  }),
);

/** GET /configs/{id}. */
export const configDataSchema = z.object({
  Spec: z.object({
    Data: z.nullish(z.string()),
    Templating: templatingSchema,
  }),
});

const fileSchema = z.nullish(z.object({ Name: z.string() }));

/** GET /services, reduced to the secrets and configs that they use. */
export const serviceReferencesSchema = z.array(
  z.object({
    ID: z.string(),
    Spec: z.object({
      Name: z.string(),
      TaskTemplate: z.nullish(
        z.object({
          ContainerSpec: z.nullish(
            z.object({
              Secrets: z.nullish(z.array(z.object({ SecretID: z.string(), File: fileSchema }))),
              Configs: z.nullish(z.array(z.object({ ConfigID: z.string(), File: fileSchema }))),
            }),
          ),
        }),
      ),
    }),
  }),
);

/** POST /secrets/create and POST /configs/create. */
export const createdSecretOrConfigSchema = z.object({ ID: z.string() });
