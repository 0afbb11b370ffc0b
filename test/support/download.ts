// Downloads a file in the browser.
import { readFileSync } from 'node:fs';
import type { Download, Page } from 'playwright-core';
import { until } from './until.ts';

/**
 * Unlike `page.waitForEvent`, this starts its timeout only after `trigger`, which can take long on a busy machine.
 * @returns the content of the file.
 */
export const downloadFile = async (page: Page, trigger: () => Promise<void>): Promise<string> => {
  const downloads: Download[] = [];
  page.once('download', (download) => downloads.push(download));
  await trigger();
  const download = await until(() => downloads[0], 'the download starts', 60_000);
  return readFileSync(await download.path(), 'utf8');
};
