// Runs the examples of the console's GraphiQL page.
import type { Page } from 'playwright-core';
import { until } from './until.ts';

type EditorElement = Element & { CodeMirror?: { operationName?: string | null } };

export const runGraphiqlExample = async (page: Page, name: string): Promise<void> => {
  const editor = page.getByRole('region', { name: 'Query Editor' });
  const readOperationName = (): Promise<string | null> =>
    editor
      .locator('.CodeMirror')
      .evaluate((element: EditorElement) => element.CodeMirror?.operationName ?? null);
  // The editor loads after the tabs, and misses an earlier click on one.
  await editor.locator('.CodeMirror').waitFor();
  await until(readOperationName, 'the editor of GraphiQL is ready');
  await page.locator('.graphiql-tab-button', { hasText: name }).click();
  await editor.getByText(name, { exact: true }).waitFor();
  // GraphiQL parses the text with a delay. Until then, it sends the name of the previous operation.
  await until(async () => (await readOperationName()) === name, `GraphiQL has parsed ${name}`);
  await page.locator('.graphiql-execute-button').click();
};
