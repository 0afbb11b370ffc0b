// The texts that `skep-server install` prints.
import { fullAccessNotice } from '../../shared/allow-presets.ts';
import { formatTime } from '../../shared/format-time.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Config } from '../config/config.ts';
import type { OwnerResponse } from './local-responses.ts';
import { type FileChange, needsWrite } from './managed-file.ts';
import { getPort, type InstallPlan } from './plan.ts';

/** A dry run also prints the files, without their comments. */
export const formatFileChange = (file: FileChange, isDryRun: boolean): string => {
  const { path, kind, text } = file;
  if (kind === 'keep') return `${isDryRun ? 'Would keep' : 'Kept'} ${path}, because it has your edits.`;
  if (!needsWrite(file)) return `${path} is up to date.`;
  if (!isDryRun) return `Wrote ${path}`;
  const lines = text.split('\n').filter((line) => /^[\w[]/.test(line));
  return [`Would write ${path}`, ...lines].join('\n  ');
};

const formatPortNote = ({ behindProxy, consoleUrl, host, port }: Config): string => {
  if (behindProxy) return `Your proxy must forward the server’s address to port ${port} of ${host}.`;
  const publicPort = consoleUrl === null ? port : getPort(new URL(consoleUrl));
  return publicPort === port
    ? `Hosts and users must be able to reach port ${port} of this machine.`
    : `The server listens on port ${port}, so you must forward port ${publicPort} of its address there.`;
};

export const formatNotes = (config: Config, { certificate }: InstallPlan): string[] => [
  formatPortNote(config),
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
