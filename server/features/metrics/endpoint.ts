// GET /metrics: the numbers for Prometheus, for a key that holds metrics:read. https://prometheus.io/docs/instrumenting/exposition_formats/
import type { IncomingMessage } from 'node:http';
import { createEndpoint, type Endpoint } from '../../platform/endpoint.ts';
import { Failure } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import type { Scrape } from './scrape.ts';

/** Who may scrape, and what of it. @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED */
export type AdmitScrape = (request: IncomingMessage) => Promise<{ scope: readonly string[] | null }>;

/** At a time: each goes through all nodes. */
const maxScrapes = 4;

/** @param scrape null: there are no metrics here. */
export const createMetricsEndpoint = ({
  scrape,
  admit,
  log,
}: {
  scrape: Scrape | null;
  admit: AdmitScrape;
  log: Log;
}): Endpoint => {
  let running = 0;
  return createEndpoint({ description: 'a scrape', log }, async (request, response) => {
    if (scrape === null) {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('metrics are off: SKEP_METRICS\n');
      return;
    }
    const { scope } = await admit(request);
    if (running >= maxScrapes)
      throw new Failure('RATE_LIMITED', `${maxScrapes} scrapes are running`, 'scrape less often', {
        retryAfterSeconds: 1,
      });
    running += 1;
    try {
      const isOpenMetrics = /\bapplication\/openmetrics-text\b/.test(request.headers.accept ?? '');
      const { contentType, text } = await scrape(scope, isOpenMetrics ? 'openmetrics' : 'text');
      response.writeHead(200, { 'content-type': contentType }).end(text);
    } finally {
      running -= 1;
    }
  });
};
