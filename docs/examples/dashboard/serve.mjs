// Serves the dashboard on this computer: node serve.mjs SERVER_URL [PORT]
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';

const [address = '', port = '8080'] = process.argv.slice(2);
if (!/^https?:\/\/./.test(address)) {
  console.error('Usage: node serve.mjs SERVER_URL [PORT]');
  process.exit(64);
}
const config = `export const serverUrl = ${JSON.stringify(new URL(address).origin)};`;
const contentTypes = { html: 'text/html', css: 'text/css', js: 'text/javascript' };

createServer(async (request, response) => {
  const name = request.url.split('?')[0].slice(1) || 'index.html';
  const extension = /^[\w-]+\.(html|css|js)$/.exec(name)?.[1];
  const read = () => readFile(new URL(name, import.meta.url)).catch(() => null);
  const body = extension && (name === 'config.js' ? config : await read());
  if (body) response.writeHead(200, { 'content-type': contentTypes[extension] }).end(body);
  else response.writeHead(404).end();
}).listen(Number(port), '127.0.0.1', () => console.log(`Open http://localhost:${port}/`));
