// Logs of all tasks in one list: follow, search, pause, wrap, one task only, download.
import '../style/logs.css';
import { useMemo, useState } from 'react';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { plural } from '../ui/words.ts';
import { linesAsText } from './line.ts';
import { LineList } from './line-list.tsx';
import { maxLines, type Source, useLines } from './use-lines.ts';

const pasts = {
  tail: 'Last 200 lines of each task',
  hour: 'Last hour',
  all: 'Everything that Docker kept',
} as const;
type Past = keyof typeof pasts;

const save = (text: string, name: string): void => {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
};

const Reader = ({ of }: { of: Source }) => {
  const [past, setPast] = useState<Past>('tail');
  const [hourAgo] = useState(() => new Date(Date.now() - 3_600_000).toISOString());
  /** By the button, or by the reader who scrolled up: that one ends at the last line. */
  const [paused, setPaused] = useState<'button' | 'scroll' | null>(null);
  const [isWrapped, setWrapped] = useState(false);
  const [text, setText] = useState('');
  const [task, setTask] = useState('');
  const from = { tail: { tail: 200 }, hour: { since: hourAgo }, all: {} }[past];
  const isPaused = paused !== null;
  const { lines, tasks: writers, held, notices, isEnded, failure } = useLines({ ...of, ...from }, isPaused);
  const tasks = useMemo(() => writers.toSorted(compareNames), [writers]);
  const shown = useMemo(() => {
    const wanted = text.trim();
    if (wanted === '' && task === '') return lines;
    // Faster than small letters of 100,000 lines.
    const pattern = new RegExp(wanted.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'i');
    return lines.filter((line) => (task === '' || line.task === task) && pattern.test(line.text));
  }, [lines, text, task]);
  const news = held > 0 ? `, ${plural(held, 'new line')}` : '';
  const state = isPaused ? `Paused${news}` : isEnded ? 'Ended' : 'Following';
  return (
    <>
      <search className="tools">
        <input
          type="search"
          aria-label="Search the logs"
          placeholder="Search the logs"
          value={text}
          onChange={({ currentTarget }) => setText(currentTarget.value)}
        />
        <select aria-label="Task" value={task} onChange={({ currentTarget }) => setTask(currentTarget.value)}>
          <option value="">All tasks</option>
          {tasks.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <select
          aria-label="From when on"
          value={past}
          onChange={({ currentTarget }) => setPast(currentTarget.value as Past)}
        >
          {Object.entries(pasts).map(([id, title]) => (
            <option key={id} value={id}>
              {title}
            </option>
          ))}
        </select>
        <Button icon={isPaused ? 'play' : 'pause'} onClick={() => setPaused(isPaused ? null : 'button')}>
          {isPaused ? 'Continue' : 'Pause'}
        </Button>
        <Button icon="wrap" aria-pressed={isWrapped} onClick={() => setWrapped(!isWrapped)}>
          Wrap
        </Button>
        <Button
          icon="download"
          label="Download these lines"
          onClick={() => save(linesAsText(shown), `${of.service ?? of.stack}.log`)}
        />
        <span className="end small" data-lines={shown.length}>
          {lines.length >= maxLines ? `The last ${maxLines.toLocaleString('en')} lines. ` : ''}
          {state}
        </span>
      </search>
      {[...notices.map(({ message }) => message), ...(failure ? [failure] : [])].map((message) => (
        <div key={message} className="warning" role="status">
          {message}
        </div>
      ))}
      <LineList
        lines={shown}
        tasks={tasks}
        search={text.trim()}
        isWrapped={isWrapped}
        isHeld={isPaused}
        onScrollUp={() => setPaused((before) => before ?? 'scroll')}
        onEnd={() => setPaused((before) => (before === 'scroll' ? null : before))}
      />
    </>
  );
};

export const Logs = (of: Source) => {
  const whyNot = usePermission()('log:read');
  return whyNot ? <p className="quiet">{whyNot}.</p> : <Reader of={of} />;
};
