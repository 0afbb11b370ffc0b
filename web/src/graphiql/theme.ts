// Gives GraphiQL the console's theme. `forcedTheme="dark"` would do that too, but GraphiQL 6 stores that value
// outside our storage, and two browser tabs with different themes then overwrite each other without end.
import type { GraphiQLProps } from 'graphiql';
import { getChosenTheme } from '../frame/theme.ts';

type ThemeProps = Pick<GraphiQLProps, 'forcedTheme' | 'defaultTheme' | 'editorTheme'>;

const editorThemes = { light: 'graphiql-LIGHT', dark: 'graphiql-DARK' } as const;

/** GraphiQL reads these properties once. That is enough, because its page has no theme switch. */
export const getThemeProps = (): ThemeProps => {
  const theme = getChosenTheme();
  return {
    forcedTheme: 'system',
    // GraphiQL writes this value to `data-theme` of the document, where the console has its own theme.
    defaultTheme: theme,
    editorTheme: theme ? { light: editorThemes[theme], dark: editorThemes[theme] } : editorThemes,
  };
};

/**
 * A ref callback for an element around GraphiQL. It replaces the system's theme, which GraphiQL sets on its
 * container, with the theme that the user has chosen.
 */
export const enforceChosenTheme = (element: HTMLElement | null): (() => void) => {
  const observer = new MutationObserver((mutations) => {
    const theme = getChosenTheme();
    for (const { target } of mutations)
      if (theme && target instanceof HTMLElement && target.dataset.theme !== theme)
        target.dataset.theme = theme;
  });
  if (element) observer.observe(element, { subtree: true, attributeFilter: ['data-theme'] });
  return () => observer.disconnect();
};
