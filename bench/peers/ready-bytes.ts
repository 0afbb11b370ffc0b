// A plain node:http server with a precomputed response, which is the lowest possible cost of an HTTP
// response.
import { createServer } from 'node:http';
import { listenAndPrintPort, readInput } from './startup.ts';

const { text } = await readInput<{ text: string }>();
const bytes = Buffer.from(text);

listenAndPrintPort(
  createServer((request, response) => {
    // Read the request body, as any server must, but do not parse it.
    request.resume().once('end', () => {
      response
        .writeHead(200, { 'content-type': 'application/json', 'content-length': bytes.length })
        .end(bytes);
    });
  }),
);
