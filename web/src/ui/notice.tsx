// Page-level notices: a banner, and the loading, empty and error states.

import type { ReactNode } from 'react';
import type { ApiError } from '../live/transport.ts';
import { Button } from './button.tsx';
import { FailureText } from './failure-text.tsx';

/**
 * A page should have at most one banner. `busy` means that something is in progress, and `off` that it has
 * ended.
 */
export const Banner = ({
  is = 'busy',
  title,
  actions,
  below,
  children,
}: {
  is?: 'busy' | 'warn' | 'bad' | 'off';
  title: ReactNode;
  actions?: ReactNode;
  /** Full-width content below the text, such as a progress bar. */
  below?: ReactNode;
  children?: ReactNode;
}) => (
  <div className={`strip ${is}`} role="status">
    <div>
      <b>{title}</b>
      {children && <p>{children}</p>}
    </div>
    {actions && <div className="acts">{actions}</div>}
    {below}
  </div>
);

export const Loading = ({ what }: { what: string }) => (
  <p className="quiet" role="status">
    Loading {what} …
  </p>
);

/** Shown when a list has no items or none match. */
export const EmptyState = ({ title, children }: { title: string; children?: ReactNode }) => (
  <div className="empty">
    <h2>{title}</h2>
    {children}
  </div>
);

/** Shows why a query or an action failed. */
export const ErrorList = ({ errors, onRetry }: { errors: readonly ApiError[]; onRetry?: () => void }) =>
  errors.length === 0 ? null : (
    <div className="warning bad" role="alert">
      {errors.map((error) => (
        <div key={`${error.code} ${error.message}`} data-code={error.code}>
          <FailureText failure={error} />
        </div>
      ))}
      {onRetry && errors.some(({ code }) => code !== 'FORBIDDEN') && (
        <Button onClick={onRetry}>Try again</Button>
      )}
    </div>
  );
