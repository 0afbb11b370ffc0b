// Opens the console's pages by following its links, selects each tab and view, and collects what goes wrong.
import { readFileSync } from 'node:fs';
import type { Page, Request } from 'playwright-core';
import type { BrowserSession } from '../../support/browser.ts';
import { until } from '../../support/until.ts';

/** Returns the router's paths, such as `/nodes/:id`, in the order in which it tries them. */
export const listRoutes = (): string[] => {
  const source = readFileSync(new URL('../../../web/src/routes.tsx', import.meta.url), 'utf8');
  return [...source.matchAll(/<Route\s+path="([^"]+)"/g)].map(([, path = '']) => path);
};

export const findRoute = (routes: readonly string[], url: string): string | undefined =>
  routes.find((route) => new RegExp(`^${route.replaceAll(/:\w+/g, '[^/?]+')}(\\?|$)`).test(url));

/** Tabs, and the buttons that choose a view, a filter or a time range. */
const viewSelector = 'main [role=tab], main .seg button:not([aria-disabled])';

/**
 * Adds failed requests and the errors in GraphQL responses to the session's faults, because a page may hide them.
 * @returns a function that tells whether a request or the first batch of a log is pending.
 */
const watchTraffic = ({ page, faults }: BrowserSession): (() => boolean) => {
  const pending = new Set<Request | string>();
  page.on('request', (request) => pending.add(request));
  page.on('requestfailed', (request) => {
    faults.push(`${request.url()}: ${request.failure()?.errorText}`);
    pending.delete(request);
  });
  page.on('requestfinished', async (request) => {
    if (request.url().endsWith('/graphql')) {
      const body = await request
        .response()
        .then((response) => response?.json())
        .catch((error) => ({ errors: [String(error)] }));
      if (body?.errors) faults.push(`${request.postData()?.slice(0, 60)}: ${JSON.stringify(body.errors)}`);
    }
    pending.delete(request);
  });
  page.on('websocket', (socket) => {
    socket.on('close', () => faults.push(`${socket.url()} was closed`));
    socket.on('framesent', (frame) => {
      const { id, type, payload } = JSON.parse(String(frame.payload));
      if (type === 'subscribe' && payload.query.includes('logLines')) pending.add(id);
      else pending.delete(id);
    });
    socket.on('framereceived', (frame) => {
      const { id, type, payload } = JSON.parse(String(frame.payload));
      if (type === 'error' || payload?.errors || payload?.data?.logLines?.notices.length > 0)
        faults.push(String(frame.payload));
      pending.delete(id);
    });
  });
  return () => pending.size > 0;
};

/** Reads the page after its next frame, by which the effects of the last render have sent their requests. */
const readPage = (page: Page): Promise<{ isLoading: boolean; errors: string[]; links: string[] }> =>
  page.evaluate(async () => {
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const getTexts = (selector: string): string[] =>
      [...document.querySelectorAll(selector)].map(({ textContent }) => textContent ?? '');
    return {
      isLoading: getTexts('[role=status]').some((text) => text.startsWith('Loading')),
      errors: [
        ...getTexts('[role=alert] > [data-code]'),
        ...getTexts('h1, h2').filter((text) => /not found|could not be shown/i.test(text)),
        ...getTexts('main').flatMap(
          (text) => text.match(/.{0,30}(undefined|NaN|\[object |Invalid Date).{0,30}/) ?? [],
        ),
      ],
      links: [...document.querySelectorAll<HTMLAnchorElement>('a[href^="/"]:not([download])')].map(
        ({ pathname, search }) => `${pathname}${search}`,
      ),
    };
  });

/**
 * Clicks the last tab or view that is not in `selected`, because a tab can contain further views.
 * @returns its name, or null if none is left.
 */
const selectNextView = (page: Page, selected: readonly string[]): Promise<string | null> =>
  page.locator(viewSelector).evaluateAll((controls: HTMLElement[], names) => {
    // The count after a label can change.
    const getName = ({ parentElement, textContent }: HTMLElement): string =>
      `${parentElement?.ariaLabel} ${textContent?.replace(/ \d+$/, '')}`;
    const next = controls.findLast(
      (control) =>
        control.ariaSelected !== 'true' &&
        control.ariaPressed !== 'true' &&
        !names.includes(getName(control)),
    );
    if (!next) return null;
    const name = getName(next);
    next.click();
    return name;
  }, selected);

/**
 * @param signInLink opens the console and signs in.
 * @param shouldOpen must accept only a finite set of URLs.
 * @returns the paths that were shown, each with its tab as `?tab=`, and each fault with its URL.
 */
export const crawlConsole = async (
  session: BrowserSession,
  signInLink: string,
  startUrls: readonly string[],
  shouldOpen: (url: string) => boolean,
): Promise<{ urls: string[]; faults: string[] }> => {
  const { page } = session;
  await page.goto(signInLink);
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
  // The requests of the sign-in end here, before the watch begins. Some of them are refused by design.
  await page.goto('about:blank');
  const hasPendingRequests = watchTraffic(session);
  await page.goto(new URL(signInLink).origin);
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
  const urls = new Set(startUrls);
  const openedUrls = new Set<string>();
  const faults: string[] = [];

  const inspectPage = async (): Promise<void> => {
    const { errors, links } = await until(async () => {
      if (hasPendingRequests()) return null;
      const state = await readPage(page);
      return state.isLoading || hasPendingRequests() ? null : state;
    }, `${page.url()} has loaded`);
    const { pathname, search } = new URL(page.url());
    const tab = new URLSearchParams(search).get('tab');
    openedUrls.add(tab === null ? pathname : `${pathname}?tab=${tab}`);
    faults.push(...[...errors, ...session.faults.splice(0)].map((fault) => `${pathname}${search}: ${fault}`));
    for (const link of links.filter(shouldOpen)) urls.add(link);
  };

  // The iteration of a Set includes what is added meanwhile.
  for (const url of urls) {
    await page.evaluate((to) => history.pushState(null, '', to), url);
    await inspectPage();
    const selected = new Set<string>();
    for (;;) {
      const name = await selectNextView(page, [...selected]);
      if (name === null) break;
      selected.add(name);
      await inspectPage();
    }
  }
  return { urls: [...openedUrls], faults };
};
