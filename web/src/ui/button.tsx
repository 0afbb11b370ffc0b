// Buttons, and links that are styled as buttons.
import type { ButtonHTMLAttributes, ReactNode } from 'react';
import { Link } from 'wouter';
import { Icon, type IconName } from './icon.tsx';
import { showMessage } from './message.tsx';

type ButtonAppearance = {
  /** `main` marks the primary action, at most one per page. `bare` has no border, and is only for icons. */
  variant?: 'main' | 'bare' | undefined;
  /** Marks an action that destroys or interrupts something. */
  isRisky?: boolean | undefined;
  icon?: IconName | undefined;
  /** If omitted, only the icon is shown and `label` is the accessible name. */
  children?: ReactNode;
  label?: string | undefined;
};

const getClassName = ({ variant, isRisky, children }: ButtonAppearance): string =>
  ['b', variant, isRisky && 'risky', !children && 'icon'].filter(Boolean).join(' ');

/**
 * @param disabledReason disables the button. It stays visible and focusable, and a click only shows this
 * message.
 */
export const Button = ({
  variant,
  isRisky,
  icon,
  label,
  disabledReason = null,
  isBusy = false,
  children,
  onClick,
  ...rest
}: ButtonAppearance & {
  disabledReason?: string | null | undefined;
  /** Whether a request is in progress. */
  isBusy?: boolean;
} & Omit<ButtonHTMLAttributes<HTMLButtonElement>, 'className'>) => (
  <button
    type="button"
    {...rest}
    className={getClassName({ variant, isRisky, children })}
    aria-label={label}
    title={disabledReason ?? (children ? undefined : label)}
    aria-disabled={disabledReason !== null || isBusy || undefined}
    aria-description={disabledReason ?? undefined}
    onClick={(event) => {
      if (disabledReason === null && !isBusy) return onClick?.(event);
      event.preventDefault();
      if (disabledReason !== null) showMessage(disabledReason);
    }}
  >
    {icon && <Icon name={icon} />}
    {children}
  </button>
);

/** @param disabledReason renders a disabled button instead of the link. */
export const LinkButton = ({
  href,
  disabledReason = null,
  ...appearance
}: ButtonAppearance & { href: string; disabledReason?: string | null | undefined }) => {
  if (disabledReason !== null) return <Button {...appearance} disabledReason={disabledReason} />;
  const { icon, label, children } = appearance;
  return (
    <Link
      href={href}
      className={getClassName(appearance)}
      aria-label={label}
      title={children ? undefined : label}
    >
      {icon && <Icon name={icon} />}
      {children}
    </Link>
  );
};
