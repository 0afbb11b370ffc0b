// Shows what an edit will change before it is applied.
import '../style/editor.css';

export type OptionChange = { label: string; before: readonly string[]; after: readonly string[] };

export const ChangePreview = ({ title, changes }: { title: string; changes: readonly OptionChange[] }) => (
  <section aria-label={title}>
    <h3>{title}</h3>
    {changes.length === 0 ? (
      <p className="small quiet">Nothing yet.</p>
    ) : (
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the preview is scrolled with the keyboard
      <pre className="diff" tabIndex={0}>
        {changes.flatMap(({ label, before, after }) => [
          ...before
            .filter((line) => !after.includes(line))
            .map((line) => <span key={`- ${label} ${line}`}>{`- ${label}: ${line}`}</span>),
          ...after
            .filter((line) => !before.includes(line))
            .map((line) => <span key={`+ ${label} ${line}`} className="new">{`+ ${label}: ${line}`}</span>),
        ])}
      </pre>
    )}
  </section>
);
