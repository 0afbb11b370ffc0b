// The texts that `skep-server install` prints.
import { fullAccessNotice } from '../../shared/allow-presets.ts';
import { formatTime } from '../../shared/format-time.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Config } from '../config/config.ts';
import type { OwnerResponse } from './local-responses.ts';
import { type FileChange, needsWrite } from './managed-file.ts';
import { settingsPath, unitPath } from './paths.ts';
import type { InstallPlan } from './plan.ts';

/** A dry run also prints the files, except the unit, which has nothing of this machine. */
export const formatFileChange = (file: FileChange, isDryRun: boolean): string => {
  const { path, kind, text } = file;
  if (kind === 'keep') return `${isDryRun ? 'Would keep' : 'Kept'} ${path}, because it has your edits.`;
  if (!needsWrite(file)) return `${path} is up to date.`;
  if (!isDryRun) return `Wrote ${path}`;
  const lines = path === unitPath ? [] : text.split('\n').filter((line) => /^\w/.test(line));
  return [`Would write ${path}`, ...lines].join('\n  ');
};

export const listPlanWarnings = ({
  pendingEdits,
  environment,
  previousEnvironment,
}: InstallPlan): string[] => {
  if (pendingEdits.length > 0)
    return [
      `your options are not applied, because ${settingsPath} has your edits. To apply them, change that file as follows, and run this command again:\n  ${pendingEdits.join('\n  ')}`,
    ];
  const hasChanged = (name: string): boolean => environment[name] !== previousEnvironment[name];
  if (previousEnvironment.SKEP_CONSOLE_URL === undefined) return [];
  if (hasChanged('SKEP_CONSOLE_URL') || hasChanged('SKEP_BEHIND_PROXY'))
    return [
      'the way to the server changes. Log in again, and paste a new install command (skep host add) on each host that you have added',
    ];
  return hasChanged('SKEP_TLS')
    ? [
        'the certificate changes, so replace saved install commands. Connected agents need no change. If skep has saved a fingerprint that no longer applies, remove it: skep context update NAME --pin none',
      ]
    : [];
};

export const formatNotes = (config: Config, { certificate }: InstallPlan): string[] => [
  ...(config.behindProxy
    ? [`Your proxy must forward that address to port ${config.port} of ${config.host}.`]
    : []),
  ...(certificate ? ['After each renewal of the certificate, run: systemctl reload skep-server'] : []),
];

export const formatNextSteps = (
  { consoleUrl, pin, hasOwner, invitation }: OwnerResponse,
  owner: string | undefined,
): string => {
  const login = pin ? sh`skep login ${consoleUrl} --pin ${pin}` : sh`skep login ${consoleUrl}`;
  if (hasOwner)
    return `\nAn owner exists, so no one was invited. If you cannot sign in, run: skep-server sign-in-link\nTo sign in the command line with your account, run:\n\n  ${login}`;
  if (invitation === null)
    return '\nNo owner has chosen a password yet. For a new invitation, run: skep-server install --owner NAME';
  const certificateNote = pin ? '\n   Your browser warns about the self-signed certificate. Accept it.' : '';
  return `
1. Open this link, and choose the password of ${owner}. It works once, until ${formatTime(new Date(invitation.expiresAt))}.${certificateNote}

  ${invitation.link}

2. Sign in the command line, on this or another machine:

  ${login}

3. Add your hosts. ${fullAccessNotice}

  skep host add --allow full --hosts 3
`;
};
