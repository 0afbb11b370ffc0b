// The sidebar of a shell: its task, user and reason, and the keys that behave differently in the browser.
import { Link } from 'wouter';
import type { ShellTasksQuery } from '../../generated/documents.ts';
import { NodeLink } from '../nodes/node-link.tsx';
import { getShortImage } from '../stacks/state.ts';
import { DescriptionList } from '../ui/page.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { getShellCommand, type ShellOptions } from './shell-form.tsx';

type Tasks = NonNullable<NonNullable<ShellTasksQuery['service']>['tasks']>;
/** `name` is `web.1`, or `agent.w-2` for a global service. */
export type ShellTask = Tasks[number] & { name: string };

export const ShellSidebar = ({
  task,
  opened,
}: {
  task: ShellTask | undefined;
  /** The open shell, or null if there is none. Its `user` is null if the image's default applies. */
  opened: (Omit<ShellOptions, 'user'> & { user: string | null }) | null;
}) => (
  <aside>
    <DescriptionList
      facts={{
        Task: task && (
          <>
            {task.name}, on <NodeLink id={task.nodeId}>{task.hostname}</NodeLink>
          </>
        ),
        Image: task && getShortImage(task.image ?? '–'),
        'Running for': task && <TimeSpan at={task.createdAt} />,
        Command: opened && getShellCommand(opened).join(' '),
        'You are': opened?.user,
        Why: opened && `“${opened.reason}”`,
      }}
    />
    <p className="note">
      <Link href="/activity">Activity</Link> keeps who opened it, when and why, but not what you type.
    </p>
    {opened && (
      <p className="note">
        <kbd>Esc</kbd> and then <kbd>Tab</kbd> leaves the terminal. <kbd>Ctrl C</kbd> copies what is selected,{' '}
        <kbd>Ctrl V</kbd> pastes. The shell ends when you leave this page.
      </p>
    )}
  </aside>
);
