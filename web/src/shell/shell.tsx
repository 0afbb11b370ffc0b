// A shell in a task, in the page: first why and as whom, then the terminal, then how it ended.
import { useMemo, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { ShellTasksDocument, type ShellTasksQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { Errors, Loading, Strip } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { Ask, type Asked, commandOf } from './ask.tsx';
import type { Ending } from './connection.ts';
import { wordsOf } from './ending.ts';
import { About, type Task } from './facts.tsx';
import { type Shell, TerminalBox } from './terminal.tsx';

type Service = NonNullable<ShellTasksQuery['service']>;

/** Harmless, and the first that one asks. */
const questions = [
  ['What runs here?', 'ps'],
  ['Is there room?', 'df -h'],
  ['Which addresses?', 'cat /etc/hosts'],
] as const;

/** Ctrl U, twice: after the Esc that left the terminal, a shell takes the first one for another key. */
const emptyLine = '\u0015\u0015';

const readerSetting = 'skep-screen-reader';

const tasksOf = ({ name, tasks }: Service): Task[] =>
  (tasks ?? [])
    .map((task) => ({ ...task, name: `${name}.${task.slot ?? task.hostname}` }))
    .sort((a, b) => compareNames(a.name, b.name));

/** A shell that was opened, and how it ended. */
type Opened = { count: number; task: Task; asked: Asked; ended: { ending: Ending; output: string } | null };

const Found = ({ cluster, service }: { cluster: string; service: Service }) => {
  const { name, stack, user } = service;
  const [search] = useSearchParams();
  const shell = useRef<Shell>(null);
  const [asked, setAsked] = useState<Asked>(() => ({
    task: search.get('task') ?? '',
    program: 'sh',
    other: '',
    user: '',
    reason: '',
    isForReader: localStorage.getItem(readerSetting) === 'on',
  }));
  const [opened, setOpened] = useState<Opened | null>(null);
  const [isAsking, setAsking] = useState(true);
  const tasks = useMemo(() => tasksOf(service), [service]);
  const running = tasks.filter(({ state }) => state === 'RUNNING');
  const chosen = running.find(({ id }) => id === asked.task) ?? running[0];

  const open = (): void => {
    if (!chosen) return;
    localStorage.setItem(readerSetting, asked.isForReader ? 'on' : 'off');
    setOpened({ count: (opened?.count ?? 0) + 1, task: chosen, asked, ended: null });
    setAsking(false);
  };
  const told =
    opened?.ended &&
    wordsOf(opened.ended.ending, {
      program: commandOf(opened.asked)[0] ?? '',
      task: opened.task.name,
      output: opened.ended.output,
      isGone: !running.some(({ id }) => id === opened.task.id),
    });
  const shown = isAsking || told?.isRefused ? null : opened;
  const task = shown?.task ?? chosen;
  return (
    <Page
      title={`Shell in ${task?.name ?? name}`}
      text="What you change in a container is gone when its task is replaced."
      path={[
        stack
          ? { title: stack, href: `/stacks/${cluster}/${encodeURIComponent(stack)}` }
          : { title: 'Services', href: '/services' },
        { title: name, href: `/services/${cluster}/${encodeURIComponent(name)}` },
      ]}
      actions={shown && !told && <Button onClick={() => shell.current?.end()}>End</Button>}
    >
      <div className="split">
        <section aria-label="Shell">
          {told && (!isAsking || told.isRefused) && (
            <Strip
              is={told.is}
              title={told.title}
              actions={shown && <Button onClick={() => setAsking(true)}>Open another shell</Button>}
            >
              {told.text}
            </Strip>
          )}
          {shown ? (
            <TerminalBox
              key={shown.count}
              ref={shell}
              label={`Terminal of ${shown.task.name}`}
              request={{
                cluster,
                task: shown.task.id,
                command: commandOf(shown.asked),
                user: shown.asked.user.trim() || null,
                reason: shown.asked.reason.trim(),
              }}
              isForReader={shown.asked.isForReader}
              onEnd={(ending, output) => setOpened({ ...shown, ended: { ending, output } })}
            />
          ) : (
            <Ask
              asked={{ ...asked, task: chosen?.id ?? '' }}
              tasks={running}
              serviceUser={user}
              onChange={setAsked}
              onOpen={open}
            />
          )}
          {shown && !told && shown.asked.program !== 'other' && (
            <div className="tools">
              <span className="quiet small">Try:</span>
              {questions.map(([question, command]) => (
                <Button key={question} onClick={() => shell.current?.type(`${emptyLine}${command}\r`)}>
                  {question}
                </Button>
              ))}
            </div>
          )}
        </section>
        <About task={task} opened={shown && { ...shown.asked, user: shown.asked.user || user }} />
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
  if (data?.service) return <Found cluster={cluster} service={data.service} />;
  return (
    <Page title="Service not found" path={[{ title: 'Services', href: '/services' }]}>
      <Errors errors={errors} onRetry={reload} />
    </Page>
  );
};
