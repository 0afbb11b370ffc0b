// Shows an error that was thrown while rendering, instead of an empty window.
import { Component, type ReactNode } from 'react';
import { Button } from '../ui/button.tsx';
import { EmptyState } from '../ui/notice.tsx';

/** A change of `resetKey` renders the children again. */
type Props = { resetKey?: string; children: ReactNode };
type State = { error: string | null };

/** React has no hook for this. */
export class ErrorBoundary extends Component<Props, State> {
  override state: State = { error: null };

  static getDerivedStateFromError(error: unknown): State {
    return { error: String(error) };
  }

  override componentDidUpdate({ resetKey }: Props, { error }: State): void {
    if (error !== null && resetKey !== this.props.resetKey) this.setState({ error: null });
  }

  override render(): ReactNode {
    if (this.state.error === null) return this.props.children;
    return (
      <EmptyState title="This page could not be shown">
        <p>{this.state.error}</p>
        <p>
          <Button onClick={() => location.reload()}>Reload</Button>
        </p>
      </EmptyState>
    );
  }
}
