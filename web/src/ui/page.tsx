// The page layout: breadcrumbs, title, description, actions and sections.
import { Fragment, type ReactNode, useEffect } from 'react';
import { Link } from 'wouter';

export const Page = ({
  title,
  documentTitle,
  text,
  breadcrumbs = [],
  actions,
  children,
}: {
  title: string;
  /** The title of the browser tab, if it differs from `title`. */
  documentTitle?: string;
  /** A description in one or two sentences. */
  text?: ReactNode;
  /** The parent pages. */
  breadcrumbs?: readonly { title: string; href: string }[];
  actions?: ReactNode;
  children?: ReactNode;
}) => {
  useEffect(() => {
    document.title = `${documentTitle ?? title} · Skep`;
  }, [documentTitle, title]);
  return (
    <>
      <header className="head">
        <div>
          {breadcrumbs.length > 0 && (
            <nav className="crumb" aria-label="Above this page">
              {breadcrumbs.map(({ title: parentTitle, href }) => (
                <Link key={href} href={href}>
                  {parentTitle}
                </Link>
              ))}
            </nav>
          )}
          <h1>{title}</h1>
          {text && <p>{text}</p>}
        </div>
        {actions && <div className="acts">{actions}</div>}
      </header>
      {children}
    </>
  );
};

export const Section = ({
  title,
  text,
  end,
  children,
}: {
  title: string;
  text?: ReactNode;
  /** A link or button at the right end of the heading. */
  end?: ReactNode;
  children: ReactNode;
}) => (
  <section aria-label={title}>
    <div className="title">
      <h2>{title}</h2>
      {text && <span>{text}</span>}
      {end && <span className="end">{end}</span>}
    </div>
    {children}
  </section>
);

/** Lists names and values. Entries without a value are omitted. */
export const DescriptionList = ({ facts }: { facts: Readonly<Record<string, ReactNode>> }) => (
  <dl className="facts">
    {Object.entries(facts)
      .filter(([, value]) => value !== null && value !== undefined && value !== false)
      .map(([name, value]) => (
        <Fragment key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
  </dl>
);
