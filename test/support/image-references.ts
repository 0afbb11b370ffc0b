// Image references that Docker accepts and refuses for a service.
const hex = 'ab'.repeat(32);

export const validImages = [
  'nginx',
  'a__b/c---d/e.f_g:_V1.2-rc',
  'localhost:5000/x',
  'localhost:5000',
  'Registry/x',
  'R.Example.test:443/x/y:1',
  'my_host.test/x',
  `x:${'t'.repeat(128)}`,
  `x:1@sha256:${hex}`,
  `x@sha512:${hex}${hex}`,
  `sha256:${hex}`,
];

export const invalidImages: [image: string, cause: string][] = [
  ['bb:feature/x', 'a tag'],
  ['r.test/app:feature/X', 'a tag'],
  ['bb:?', 'a tag'],
  ['bb:1.0+build', 'a tag'],
  ['bb:-rc', 'a tag'],
  ['bb:1:2', 'a tag'],
  ['bb:1\u20132', 'a tag'],
  [`x:${'t'.repeat(129)}`, 'a tag'],
  ['Nginx', 'did you mean nginx?'],
  ['r.test/Acme/app', 'did you mean r.test/acme/app?'],
  ['a___b', 'a repository name'],
  ['app-:1', 'a repository name'],
  ['my_host:5000/x', 'the registry'],
  ['https://r.test/x', 'https://'],
  ['x@sha256:abc', 'a digest'],
  [`x@sha256:${hex.toUpperCase()}`, 'a digest'],
  [`x@md5:${hex}`, 'a digest'],
  [`x@sha256:${hex}@x`, 'a digest'],
  [hex, 'image id'],
  ['x'.repeat(250), '255 characters'],
  ['x:', 'empty'],
  ['x y', 'white space'],
];
