// A GraphiQL plugin that shows the schema's description, which the documentation explorer leaves out.
import { type GraphiQLPlugin, MarkdownContent, PanelHeader, useGraphiQL } from '@graphiql/react';
import type { ReactNode } from 'react';

const title = 'API overview';

const InfoIcon = (): ReactNode => (
  <svg
    viewBox="0 0 20 20"
    height="1em"
    fill="none"
    stroke="currentColor"
    strokeWidth="1.4"
    aria-hidden="true"
  >
    <circle cx="10" cy="10" r="8.5" />
    <path d="M10 9v5.5M10 5.5v1.8" />
  </svg>
);

const Overview = (): ReactNode => {
  const description = useGraphiQL(({ schema }) => schema?.description);
  return (
    <>
      <PanelHeader title={title} />
      <MarkdownContent className="api-overview" type="description">
        {description ?? ''}
      </MarkdownContent>
    </>
  );
};

export const overviewPlugin: GraphiQLPlugin = { title, icon: InfoIcon, content: Overview };
