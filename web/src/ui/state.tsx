// Status indicators, which combine a shape, a colour and a label, and a usage bar.
import type { ReactNode } from 'react';

/**
 * `ok` is healthy. `bad` is broken, `warn` works but is at risk, `busy` is changing, and `off` is disabled
 * on purpose.
 */
export type StateName = 'ok' | 'off' | 'bad' | 'warn' | 'busy';

/** The sort order of states, with the most urgent first. */
export const urgencyRanks = { bad: 0, warn: 1, busy: 2, off: 3, ok: 4 } as const;

export const State = ({ is, children }: { is: StateName; children: ReactNode }) => (
  <span className={`state ${is}`}>{children}</span>
);

/**
 * Renders only the state's shape.
 * @param label the text for screen readers. Omit it if adjacent text has the same meaning.
 */
export const Mark = ({ is, label }: { is: StateName | 'done'; label?: string }) =>
  label === undefined ? (
    <i className={`mark ${is}`} aria-hidden="true" />
  ) : (
    <i className={`mark ${is}`} role="img" aria-label={label} />
  );

const warningPercent = 85;
const criticalPercent = 95;

export const getUsageState = (percent: number): StateName =>
  percent >= criticalPercent ? 'bad' : percent >= warningPercent ? 'warn' : 'ok';

/** A percentage with a small bar, or a dash if unknown. Without `total`, `used` is already a percentage. */
export const UsageBar = ({ used, total }: { used: number | null | undefined; total?: number | null }) => {
  if (used === null || used === undefined || total === null || total === 0)
    return <span className="quiet">–</span>;
  const percent = Math.min(100, Math.round(total === undefined ? used : (used / total) * 100));
  return (
    <span className={`use ${getUsageState(percent)}`} style={{ '--v': percent } as React.CSSProperties}>
      {percent}%
    </span>
  );
};
