// The page of a shell in a task: first the form, then the terminal, and finally how the shell ended.

import { useMemo, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { ShellTasksDocument, type ShellTasksQuery } from '../../generated/documents.ts';
import { useClusterId } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { isKnownRunning } from '../services/task-state.ts';
import { Button } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import type { ShellOutcome } from './connection.ts';
import { describeShellOutcome } from './outcome.ts';
import { getShellCommand, ShellForm, type ShellOptions } from './shell-form.tsx';
import { ShellSidebar, type ShellTask } from './shell-sidebar.tsx';
import { type ShellHandle, ShellTerminal } from './terminal.tsx';

type Service = NonNullable<ShellTasksQuery['service']>;

/** Harmless commands that users commonly run first. */
const suggestedCommands = [
  ['What runs here?', 'ps'],
  ['Is there room?', 'df -h'],
  ['Which addresses?', 'cat /etc/hosts'],
] as const;

/**
 * Ctrl+U is sent twice, because after the Esc that left the terminal a shell reads the first one as part of
 * another key.
 */
const clearLine = '\u0015\u0015';

const screenReaderStorageKey = 'skep-screen-reader';

const toShellTasks = ({ name, tasks }: Service): ShellTask[] =>
  (tasks ?? [])
    .map((task) => ({ ...task, name: `${name}.${task.slot ?? task.hostname}` }))
    .sort((a, b) => compareNames(a.name, b.name));

/** An opened shell, with its outcome once it has ended. */
type ShellSession = {
  count: number;
  task: ShellTask;
  options: ShellOptions;
  ended: { outcome: ShellOutcome; output: string } | null;
};

const ShellPage = ({ cluster, service }: { cluster: string; service: Service }) => {
  const { name, stack, user } = service;
  const clusterId = useClusterId(cluster);
  const [search] = useSearchParams();
  const shell = useRef<ShellHandle>(null);
  const [options, setOptions] = useState<ShellOptions>(() => ({
    task: search.get('task') ?? '',
    program: 'sh',
    customCommand: '',
    user: '',
    reason: '',
    screenReaderMode: localStorage.getItem(screenReaderStorageKey) === 'on',
  }));
  const [session, setSession] = useState<ShellSession | null>(null);
  const [isFormVisible, setFormVisible] = useState(true);
  const tasks = useMemo(() => toShellTasks(service), [service]);
  const running = tasks.filter(isKnownRunning);
  const selectedTask = running.find(({ id }) => id === options.task) ?? running[0];

  const openShell = (): void => {
    if (!selectedTask) return;
    localStorage.setItem(screenReaderStorageKey, options.screenReaderMode ? 'on' : 'off');
    setSession({ count: (session?.count ?? 0) + 1, task: selectedTask, options, ended: null });
    setFormVisible(false);
  };
  const outcomeMessage =
    session?.ended &&
    describeShellOutcome(session.ended.outcome, {
      program: getShellCommand(session.options)[0] ?? '',
      task: session.task.name,
      output: session.ended.output,
      hasTaskEnded: !running.some(({ id }) => id === session.task.id),
    });
  const visibleSession = isFormVisible || outcomeMessage?.isRefused ? null : session;
  const task = visibleSession?.task ?? selectedTask;
  return (
    <Page
      title={`Shell in ${task?.name ?? name}`}
      text="What you change in a container is gone when its task is replaced."
      breadcrumbs={[
        stack
          ? { title: stack, href: `/stacks/${cluster}/${encodeURIComponent(stack)}` }
          : { title: 'Services', href: '/services' },
        { title: name, href: `/services/${cluster}/${encodeURIComponent(name)}` },
      ]}
      actions={visibleSession && !outcomeMessage && <Button onClick={() => shell.current?.end()}>End</Button>}
    >
      <div className="split">
        <section aria-label="Shell">
          {outcomeMessage && (!isFormVisible || outcomeMessage.isRefused) && (
            <Banner
              is={outcomeMessage.is}
              title={outcomeMessage.title}
              actions={
                visibleSession && <Button onClick={() => setFormVisible(true)}>Open another shell</Button>
              }
            >
              {outcomeMessage.text && <span className="multiline">{outcomeMessage.text}</span>}
            </Banner>
          )}
          {visibleSession ? (
            <ShellTerminal
              key={visibleSession.count}
              ref={shell}
              label={`Terminal of ${visibleSession.task.name}`}
              request={{
                cluster,
                task: visibleSession.task.id,
                command: getShellCommand(visibleSession.options),
                user: visibleSession.options.user.trim() || null,
                reason: visibleSession.options.reason.trim() || null,
              }}
              screenReaderMode={visibleSession.options.screenReaderMode}
              onEnd={(outcome, output) => setSession({ ...visibleSession, ended: { outcome, output } })}
            />
          ) : (
            <ShellForm
              place={{ cluster: clusterId, stack }}
              options={{ ...options, task: selectedTask?.id ?? '' }}
              tasks={running}
              serviceUser={user}
              onChange={setOptions}
              onOpen={openShell}
            />
          )}
          {visibleSession && !outcomeMessage && visibleSession.options.program !== 'other' && (
            <div className="tools">
              <span className="quiet small">Try:</span>
              {suggestedCommands.map(([label, command]) => (
                <Button key={label} onClick={() => shell.current?.type(`${clearLine}${command}\r`)}>
                  {label}
                </Button>
              ))}
            </div>
          )}
        </section>
        <ShellSidebar
          task={task}
          opened={visibleSession && { ...visibleSession.options, user: visibleSession.options.user || user }}
        />
      </div>
    </Page>
  );
};

export default ({ cluster, id }: { cluster: string; id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ShellTasksDocument,
    { cluster, id },
    { topics: ['service', 'node'], pollSeconds: 5 },
  );
  if (loading) return <Loading what="the service" />;
  if (data?.service) return <ShellPage cluster={cluster} service={data.service} />;
  return (
    <Page
      title={errors.length > 0 ? 'Shell' : 'Service not found'}
      breadcrumbs={[{ title: 'Services', href: '/services' }]}
    >
      <ErrorList errors={errors} onRetry={reload} />
    </Page>
  );
};
