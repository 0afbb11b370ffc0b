// A link in a task table that opens a shell in the task.
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';

/** @param service the URL of the service's page. */
export const ShellLink = ({ service, task, name }: { service: string; task: string; name: string }) => (
  <LinkButton
    variant="bare"
    icon="shell"
    disabledReason={usePermission()('task:exec')}
    label={`Open a shell in ${name}`}
    href={`${service}/shell?${new URLSearchParams({ task })}`}
  />
);
