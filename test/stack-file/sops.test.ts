// Files that are still encrypted with SOPS get a warning that names them.
import { expect, it } from 'vitest';
import { readStack } from '../../stack-file/stack.ts';
import { formatDiagnostic } from '../../stack-file/value.ts';
import { parseVariablesFile } from '../../stack-file/variables-file.ts';

const value = 'ENC[AES256_GCM,data:c2Vj+/==,iv:aXY=,tag:dGFn,type:str]';
const dotenv = `TOKEN=${value}\nsops_mac=${value}\nsops_version=3.9.0\n`;

const listWarnings = (text: string, content: string): string[] =>
  readStack('s', [{ name: 'stack.yml', text }], {
    folder: '/base',
    getVariable: () => null,
    readFile: () => new TextEncoder().encode(content),
  }).warnings.map(formatDiagnostic);

it('warns once about an env file', () => {
  expect(listWarnings('services: {a: {image: x, env_file: .enc.env}}', dotenv)).toEqual([
    expect.stringContaining('.enc.env: is encrypted with SOPS'),
  ]);
});

it.each([
  ['secrets', JSON.stringify({ data: value.replace('c2Vj', 'A'.repeat(200_000)), sops: { mac: value } })],
  ['configs', `password: ${value}\r\nsops:\r\n    mac: ${value}\r\n`],
])('warns about the file of %s', (kind, content) => {
  expect(listWarnings(`${kind}: {key: {file: key.enc}}`, content)).toEqual([
    expect.stringContaining('/base/key.enc is encrypted with SOPS'),
  ]);
});

it('warns about a variables file', () => {
  const { warnings } = parseVariablesFile({ name: 'prod.env', text: dotenv }, () => null, new Map());
  expect(warnings).toMatchObject([{ file: 'prod.env', message: expect.stringContaining('SOPS') }]);
});

it('does not warn about a file that only mentions SOPS', () => {
  expect(listWarnings('configs: {c: {file: c}}', 'grep -F "ENC[AES256_GCM," && sops -d')).toEqual([]);
});

it('names SOPS as the cause of an unreadable version', () => {
  expect(() => listWarnings(`version: ${value}\nservices: {}`, '')).toThrow('sops --decrypt');
});
