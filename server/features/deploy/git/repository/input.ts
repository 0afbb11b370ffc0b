// The input of addRepository and updateRepository.
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { optional } from '../../../../operations/input.ts';
import { Failure } from '../../../../platform/failure.ts';
import { deployKeyTypes, parseHostKey } from './ssh-keys.ts';
import { isValidRef, parseRepositoryUrl } from './url.ts';

export const maxVariables = 1_000;

const refuse = (context: z.RefinementCtx, message: string): never => {
  context.addIssue({ code: 'custom', message });
  return z.NEVER;
};

export const repositoryNameSchema = z
  .string()
  .trim()
  .max(60, 'is longer than 60 characters')
  .regex(/^[a-z\d][\w.-]*$/i, 'must start with a letter or digit, and contain only those and _ . -');

export const repositoryUrlSchema = z
  .string()
  .max(2_000)
  .transform((text, context) => {
    try {
      return parseRepositoryUrl(text).href;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return refuse(
        context,
        [error.details.inputProblem ?? error.message, error.hint].filter(Boolean).join('; '),
      );
    }
  });

/** Returns only the certificates, so that a private key in the same file is not stored. */
const parseCertificates = (text: string, context: z.RefinementCtx): string => {
  if (text === '') return '';
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [text];
  try {
    return blocks.map((block) => new X509Certificate(block).toString()).join('');
  } catch {
    return refuse(context, 'must be one or more certificates in PEM format');
  }
};

const singleLine = (maxLength: number) =>
  z
    .string()
    .trim()
    .max(maxLength)
    .regex(/^\P{Cc}*$/u, 'must be a single line');

const variableSchema = z.object({
  name: z
    .string()
    .max(255)
    .regex(/^[a-z_][\w.-]*$/i, 'is not the name of a variable'),
  value: z.string().max(65_536, 'is longer than 65,536 characters'),
});

/** Null leaves a setting as it is, and an empty text removes it. */
export const settingFields = {
  branch: optional(
    z
      .string()
      .trim()
      .refine((name) => name === '' || isValidRef(name), 'is not a valid name of a branch'),
  ),
  intervalSeconds: optional(
    z.number().int().min(5, 'must be at least 5 seconds').max(86_400, 'must be at most 24 hours'),
  ),
  username: optional(singleLine(255).regex(/^[^:]*$/, 'must have no colon')),
  password: optional(singleLine(8_192)),
  hostKeys: optional(
    z
      .array(
        z
          .string()
          .max(4_096)
          .transform((line, context) => parseHostKey(line) ?? refuse(context, 'is not an SSH public key')),
      )
      .max(20),
  ),
  deployKeyType: optional(z.enum(deployKeyTypes)),
  caCertificate: optional(z.string().trim().max(262_144).transform(parseCertificates)),
  /** Only a string can be a secret field of an action. */
  variables: optional(
    z
      .array(variableSchema)
      .max(maxVariables, 'has more than the limit of 1,000 variables')
      .transform((variables) => JSON.stringify(variables)),
  ),
  skipCheck: optional(z.boolean(), false),
};

export const secretFields = ['password', 'variables', 'caCertificate'];
export const updateSecretFields = [...secretFields, 'webhookSecret'];

export const updateFields = {
  ...settingFields,
  url: optional(repositoryUrlSchema),
  unsetVariables: optional(z.array(z.string().max(255)).max(maxVariables), []),
  rotateDeployKey: optional(z.boolean(), false),
  rotateWebhookSecret: optional(z.boolean(), false),
  webhookSecret: optional(
    singleLine(255)
      .min(24, 'must have at least 24 characters')
      .regex(/^(?!whsec_)|^whsec_[a-z\d+/]{32,}={0,2}$/i, 'is not a complete signing token'),
  ),
};
export type RepositoryUpdate = z.output<z.ZodObject<typeof updateFields>>;
