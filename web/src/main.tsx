import './style/index.css';
import { StrictMode, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import { oauthPaths } from '../../shared/oauth.ts';
import { App } from './app.tsx';
import { ErrorBoundary } from './frame/error-boundary.tsx';
import { lazyComponent } from './frame/lazy-component.tsx';

const Consent = lazyComponent(() => import('./session/consent.tsx'));

const root = document.getElementById('root');
if (!root) throw new Error('no element #root');
createRoot(root).render(
  <StrictMode>
    <ErrorBoundary>
      {location.pathname === oauthPaths.authorize ? (
        <Suspense>
          <Consent />
        </Suspense>
      ) : (
        <App />
      )}
    </ErrorBoundary>
  </StrictMode>,
);
