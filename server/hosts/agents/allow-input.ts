// Parses the `allow` input of an enrolment, and turns it into the variables of the install command.
import * as z from 'zod';
import { allowPresetNames, allowPresets, isAllowPreset } from '../../../shared/allow-presets.ts';
import { sh } from '../../../shared/shell-quote.ts';

/** The permissions that the install command can add to those of an agent. */
export const extraAgentPermissions = [
  'services',
  'services:privileged',
  'services:engine',
  'exec',
  'update',
  'volumes',
] as const;

/** Each entry can be a comma-separated list, as SKEP_AGENT_ALLOW is. */
export const allowSchema = z
  .array(z.string())
  .transform((entries) => [
    ...new Set(
      entries
        .flatMap((entry) => entry.toLowerCase().split(/[,\s]+/))
        .filter((permission) => permission !== ''),
    ),
  ])
  .pipe(
    z
      .array(
        z.enum([...allowPresetNames, ...extraAgentPermissions], {
          error: `use ${extraAgentPermissions.join(', ')}, or one of the presets ${allowPresetNames.join(', ')}; set other rights with SKEP_AGENT_ALLOW in /etc/skep/agent.env on the host`,
        }),
      )
      .refine((names) => names.filter(isAllowPreset).length <= 1, {
        error: `use only one of ${allowPresetNames.join(', ')}`,
      }),
  );

/** A preset replaces what a host allows, and the other values add to it. */
export const toAllowVariables = (allow: readonly string[]): string[] => {
  const preset = allow.find(isAllowPreset);
  const additions = allow.filter((name) => name !== preset);
  return [
    ...(preset === undefined ? [] : [sh`SKEP_ALLOW=${allowPresets[preset].join()}`]),
    ...(additions.length === 0 ? [] : [sh`SKEP_ALLOW_ADD=${additions.join()}`]),
  ];
};
