// Warns of settings that will not work as intended, and of what a change of the settings breaks.
import { listIgnoredSettings } from './environment.ts';
import { settingsPath } from './paths.ts';
import type { InstallPlan } from './plan.ts';

const findChangeWarning = ({
  pendingEdits,
  environment,
  previousEnvironment,
}: InstallPlan): string | null => {
  if (pendingEdits.length > 0)
    return `your options are not applied, because ${settingsPath} has your edits. To apply them, change that file as follows, and run this command again:\n  ${pendingEdits.join('\n  ')}`;
  const hasChanged = (name: string): boolean => environment[name] !== previousEnvironment[name];
  if (previousEnvironment.SKEP_CONSOLE_URL === undefined) return null;
  if (hasChanged('SKEP_CONSOLE_URL') || hasChanged('SKEP_BEHIND_PROXY'))
    return 'the way to the server changes. Log in again, and paste a new install command (skep host add) on each host that you have added';
  if (!hasChanged('SKEP_TLS')) return null;
  const step =
    environment.SKEP_TLS === 'self-signed'
      ? 'Log in again, with the new fingerprint'
      : 'Remove the fingerprint that skep has saved: skep context update NAME --pin none';
  return `the certificate changes, so replace saved install commands. Connected agents need no change. ${step}`;
};

export const listPlanWarnings = (plan: InstallPlan): string[] => {
  const settings = plan.files.find(({ path }) => path === settingsPath)?.text ?? '';
  return [
    ...listIgnoredSettings(settings).map(
      (name) =>
        `systemd ignores the line with ${name} in ${settingsPath}. Write only ${name}=VALUE, without export`,
    ),
    findChangeWarning(plan),
  ].filter((warning) => warning !== null);
};
