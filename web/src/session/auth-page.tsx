// The layout of the pages that come before the console, such as the sign-in.
import { type ReactNode, useEffect } from 'react';
import { toggleTheme } from '../frame/theme.ts';
import { Button } from '../ui/button.tsx';
import { Logo } from '../ui/icon.tsx';
import { labelMessage } from '../ui/label-message.ts';
import '../style/auth-page.css';
import type { SignInError } from './session.ts';

/** @param tabTitle by default, the title. */
export const AuthPage = ({
  title,
  tabTitle = title,
  children,
}: {
  title: string;
  tabTitle?: string;
  children: ReactNode;
}) => {
  useEffect(() => {
    document.title = `${tabTitle} · Skep`;
  }, [tabTitle]);
  return (
    <main className="auth-page">
      <header>
        <Logo />
        <Button variant="bare" icon="theme" label="Light or dark" onClick={toggleTheme} />
      </header>
      <div>
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
};

export const Refusal = ({ error }: { error: SignInError }) => (
  <div className="strip warn" role="alert" data-code={error.code}>
    <div>
      <b>{labelMessage('Error', error.message)}</b>
      {error.hint && <p>{labelMessage('Hint', error.hint)}</p>}
    </div>
  </div>
);
