// Tabs that switch between related pages or between the panels of one page.
import { type KeyboardEvent, type ReactNode, useId } from 'react';
import { Link, useLocation } from 'wouter';
import { useQueryParam } from './use-query-param.ts';

/** Tabs that link to separate pages. */
export const PageTabs = ({
  label,
  pages,
}: {
  label: string;
  pages: readonly { title: string; href: string }[];
}) => {
  const [path] = useLocation();
  return (
    <nav className="tabs" aria-label={label}>
      {pages.map(({ title, href }) => (
        <Link key={href} href={href} aria-current={path === href ? 'page' : undefined}>
          {title}
        </Link>
      ))}
    </nav>
  );
};

/** The active tab is stored in the URL. Only its panel is rendered, so the others run no queries. */
export const Tabs = ({
  label,
  tabs,
}: {
  label: string;
  tabs: readonly { id: string; title: string; content: () => ReactNode }[];
}) => {
  const prefix = useId();
  const [tabId, setTabId] = useQueryParam('tab');
  const activeTab = tabs.find(({ id }) => id === tabId) ?? tabs[0];
  const onKey = (event: KeyboardEvent): void => {
    const offset = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    const next = offset && activeTab && tabs.at((tabs.indexOf(activeTab) + offset) % tabs.length);
    if (!next) return;
    setTabId(next === tabs[0] ? null : next.id);
    document.getElementById(`${prefix}${next.id}`)?.focus();
  };
  return (
    <>
      <div className="tabs" role="tablist" aria-label={label} onKeyDown={onKey}>
        {tabs.map(({ id, title }, index) => (
          <button
            key={id}
            id={`${prefix}${id}`}
            type="button"
            role="tab"
            aria-selected={id === activeTab?.id}
            aria-controls={`${prefix}panel`}
            tabIndex={id === activeTab?.id ? 0 : -1}
            onClick={() => setTabId(index === 0 ? null : id)}
          >
            {title}
          </button>
        ))}
      </div>
      <div id={`${prefix}panel`} role="tabpanel" aria-labelledby={`${prefix}${activeTab?.id}`}>
        {activeTab?.content()}
      </div>
    </>
  );
};
