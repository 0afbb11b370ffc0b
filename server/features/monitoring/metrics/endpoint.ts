// GET /metrics: the Prometheus endpoint. It requires a key with metrics:read.
// https://prometheus.io/docs/instrumenting/exposition_formats/
import type { IncomingMessage } from 'node:http';
import { createEndpoint, type Endpoint } from '../../../platform/endpoint.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Log } from '../../../platform/log.ts';
import type { Scrape } from './scrape.ts';

/**
 * Authorizes a scrape and returns the clusters in its scope.
 * @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED
 */
export type AuthorizeScrape = (request: IncomingMessage) => Promise<{ scope: readonly string[] | null }>;

/** Concurrency is limited because each scrape iterates over all nodes. */
const maxConcurrentScrapes = 4;

/** @param scrape null if metrics are disabled. */
export const createMetricsEndpoint = ({
  scrape,
  admit,
  log,
}: {
  scrape: Scrape | null;
  admit: AuthorizeScrape;
  log: Log;
}): Endpoint => {
  let running = 0;
  return createEndpoint({ description: 'a scrape', log }, async (request, response) => {
    if (scrape === null) {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('metrics are off: SKEP_METRICS\n');
      return;
    }
    const { scope } = await admit(request);
    if (running >= maxConcurrentScrapes)
      throw new Failure('RATE_LIMITED', `${maxConcurrentScrapes} scrapes are running`, 'scrape less often', {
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
