// A link in a task table that opens a shell in the task.

import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';

/** @param service the URL of the service's page. */
export const ShellLink = ({
  service,
  place,
  task,
  name,
}: {
  service: string;
  place: PlaceFilter;
  task: string;
  name: string;
}) => (
  <LinkButton
    variant="bare"
    icon="shell"
    disabledReason={usePermission()('task:exec', place)}
    label={`Open a shell in ${name}`}
    href={`${service}/shell?${new URLSearchParams({ task })}`}
  />
);
