// Implements `demo-power`: sends its arguments to the running demo, whose socket is the first argument.
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

const [socketPath, ...args] = process.argv.slice(2);
const query = new URLSearchParams(args.map((arg) => /** @type {[string, string]} */ (['arg', arg])));

/** @param {string} message */
const fail = (message) => {
  console.error(message);
  process.exitCode = 1;
};

request({ socketPath, method: 'POST', path: `/?${query}`, agent: false }, async (response) =>
  (response.statusCode === 200 ? console.log : fail)(await text(response)),
)
  .on('error', () => fail('The demo is not running. Start it with: npm run demo'))
  .end();
