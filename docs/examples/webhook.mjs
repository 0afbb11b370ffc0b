// Receives and verifies webhooks: PORT=8080 WEBHOOK_SECRET=whsec_… node webhook.mjs
import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';

const key = Buffer.from(process.env.WEBHOOK_SECRET.replace('whsec_', ''), 'base64');

const hasValidSignature = (headers, body) => {
  const { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signatures = '' } = headers;
  if (!(Math.abs(Date.now() / 1000 - Number(timestamp)) < 300)) return false;
  const expected = createHmac('sha256', key).update(`${id}.${timestamp}.`).update(body).digest();
  return signatures.split(' ').some((entry) => {
    const [version, signature = ''] = entry.split(',');
    const received = Buffer.from(signature, 'base64');
    return version === 'v1' && received.length === expected.length && timingSafeEqual(received, expected);
  });
};

const processedIds = new Set(); // In production, persist these ids.
createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray());
  if (!hasValidSignature(request.headers, body)) return response.writeHead(401).end();
  const id = request.headers['webhook-id'];
  if (!processedIds.has(id)) {
    const { type, data } = JSON.parse(body);
    console.log(type, data.cluster?.name, data.text ?? data.node?.hostname);
    processedIds.add(id);
  }
  response.writeHead(204).end();
}).listen(process.env.PORT, '127.0.0.1');
