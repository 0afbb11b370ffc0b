// Form fields, each with a label, an input, and a hint or error.
import type { InputHTMLAttributes, ReactNode } from 'react';

/** @param children the input, which gets its accessible name from `label`. */
export const Field = ({
  label,
  hint,
  error,
  children,
}: {
  label: string;
  hint?: ReactNode;
  error?: string | null | undefined;
  children: ReactNode;
}) => (
  // biome-ignore lint/a11y/noLabelWithoutControl: the control is in `children`
  <label className="field">
    <b>{label}</b>
    {children}
    {error ? <span className="error">{error}</span> : hint && <small>{hint}</small>}
  </label>
);

type TextProps = Omit<InputHTMLAttributes<HTMLInputElement>, 'onChange' | 'value'> & {
  value: string;
  onChange: (value: string) => void;
};

export const TextField = ({
  label,
  hint,
  error,
  onChange,
  ...rest
}: TextProps & { label: string; hint?: ReactNode; error?: string | null }) => (
  <Field label={label} hint={hint} error={error}>
    <input
      type="text"
      autoComplete="off"
      {...rest}
      aria-invalid={error ? true : undefined}
      onChange={({ currentTarget: { value } }) => onChange(value)}
    />
  </Field>
);

/** The field for an action's reason, which is stored in the audit log. */
export const ReasonField = ({
  value,
  onChange,
  isRequired = false,
}: {
  value: string;
  onChange: (reason: string) => void;
  isRequired?: boolean;
}) => (
  <TextField
    label={isRequired ? 'Reason (required)' : 'Reason (optional)'}
    hint="For the audit log."
    value={value}
    onChange={onChange}
    required={isRequired}
    maxLength={500}
    data-skip-focus={isRequired ? undefined : true}
  />
);

/** Fields that few users change. They are hidden until the user opens the summary. */
export const FoldedFields = ({ summary, children }: { summary: string; children: ReactNode }) => (
  <details className="past">
    <summary>{summary}</summary>
    <div className="group">{children}</div>
  </details>
);

export const Checkbox = ({
  label,
  text,
  isOn,
  onChange,
}: {
  label: ReactNode;
  text?: ReactNode;
  isOn: boolean;
  onChange: (isOn: boolean) => void;
}) => (
  <label className="check">
    <input type="checkbox" checked={isOn} onChange={({ currentTarget: { checked } }) => onChange(checked)} />
    <span>{label}</span>
    {text && <small>{text}</small>}
  </label>
);

/** A segmented control that selects one of a few options. */
export const Choice = <Value extends string>({
  label,
  value,
  choices,
  disabledReasons,
  onChange,
}: {
  /** The accessible name for screen readers. */
  label: string;
  value: Value;
  choices: readonly (readonly [value: Value, label: ReactNode])[];
  /** A choice with a reason is disabled. It stays visible and focusable. */
  disabledReasons?: Partial<Record<Value, string | null>>;
  onChange: (value: Value) => void;
}) => (
  // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot scroll horizontally
  <div className="seg" role="group" aria-label={label}>
    {choices.map(([option, text]) => {
      const reason = disabledReasons?.[option] ?? undefined;
      return (
        <button
          key={option}
          type="button"
          title={reason}
          aria-pressed={option === value}
          aria-disabled={reason !== undefined || undefined}
          aria-description={reason}
          onClick={() => reason === undefined && onChange(option)}
        >
          {text}
        </button>
      );
    })}
  </div>
);
