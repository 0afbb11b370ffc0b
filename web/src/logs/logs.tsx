// Shows the logs of all tasks in one list, with following, search, pause, wrapping, a task filter and
// download.
import { labelMessage } from '../ui/label-message.ts';
import '../style/logs.css';
import { useMemo, useState } from 'react';
import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { plural } from '../ui/format.ts';
import { formatLogFile } from './line.ts';
import { LogLineList } from './line-list.tsx';
import { type LogSource, maxLines, useLogLines } from './use-log-lines.ts';

const rangeLabels = {
  tail: 'Last 200 lines of each task',
  hour: 'Last hour',
  all: 'Everything that Docker kept',
} as const;
type LogRange = keyof typeof rangeLabels;

const downloadText = (text: string, name: string): void => {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
};

const LogViewer = ({ source }: { source: LogSource }) => {
  const [range, setRange] = useState<LogRange>('tail');
  const [hourAgo] = useState(() => new Date(Date.now() - 3_600_000).toISOString());
  /** What paused the log. A pause caused by scrolling up ends when the user returns to the last line. */
  const [pausedBy, setPausedBy] = useState<'button' | 'scroll' | null>(null);
  const [isWrapped, setWrapped] = useState(false);
  const [text, setText] = useState('');
  const [task, setTask] = useState('');
  const rangeOptions = { tail: { tail: 200 }, hour: { since: hourAgo }, all: {} }[range];
  const isPaused = pausedBy !== null;
  const {
    lines,
    tasks: taskNames,
    pendingCount,
    notices,
    isEnded,
    failure,
  } = useLogLines({ ...source, ...rangeOptions }, isPaused);
  const tasks = useMemo(() => taskNames.toSorted(compareNames), [taskNames]);
  const visibleLines = useMemo(() => {
    const query = text.trim();
    if (query === '' && task === '') return lines;
    // A case-insensitive pattern is faster than lowercasing 100,000 lines.
    const pattern = new RegExp(query.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'i');
    return lines.filter((line) => (task === '' || line.task === task) && pattern.test(line.text));
  }, [lines, text, task]);
  const pendingText = pendingCount > 0 ? `, ${plural(pendingCount, 'new line')}` : '';
  const state = isPaused ? `Paused${pendingText}` : isEnded ? 'Ended' : 'Following';
  return (
    <>
      <search className="tools log-tools">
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
          aria-label="Time range"
          value={range}
          onChange={({ currentTarget }) => setRange(currentTarget.value as LogRange)}
        >
          {Object.entries(rangeLabels).map(([id, title]) => (
            <option key={id} value={id}>
              {title}
            </option>
          ))}
        </select>
        <Button icon={isPaused ? 'play' : 'pause'} onClick={() => setPausedBy(isPaused ? null : 'button')}>
          {isPaused ? 'Continue' : 'Pause'}
        </Button>
        <Button icon="wrap" aria-pressed={isWrapped} onClick={() => setWrapped(!isWrapped)}>
          Wrap
        </Button>
        <Button
          icon="download"
          label="Download these lines"
          onClick={() => downloadText(formatLogFile(visibleLines), `${source.service ?? source.stack}.log`)}
        />
        <span className="end small" data-lines={visibleLines.length}>
          {lines.length >= maxLines ? `The last ${maxLines.toLocaleString('en')} lines. ` : ''}
          {state}
        </span>
      </search>
      {[...notices.map(({ message }) => message), ...(failure ? [failure] : [])].map((message) => (
        <div key={message} className="warning" role="status">
          {labelMessage('Warning', message)}
        </div>
      ))}
      <LogLineList
        lines={visibleLines}
        tasks={tasks}
        search={text.trim()}
        isWrapped={isWrapped}
        isPaused={isPaused}
        onScrollUp={() => setPausedBy((before) => before ?? 'scroll')}
        onReachEnd={() => setPausedBy((before) => (before === 'scroll' ? null : before))}
      />
    </>
  );
};

export const Logs = ({ place, ...source }: LogSource & { place: PlaceFilter }) => {
  const permissionError = usePermission()('log:read', place);
  return permissionError ? <p className="quiet">{permissionError}.</p> : <LogViewer source={source} />;
};
