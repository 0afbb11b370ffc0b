// The `skep` executable. It enables Node's compile cache, which covers only files that are loaded afterwards, and
// then loads the bundle. https://nodejs.org/api/module.html#module-compile-cache
import { enableCompileCache } from 'node:module';
import { isAbsolute, join } from 'node:path';

const { XDG_CACHE_HOME, HOME = '' } = process.env;
const cacheHome = XDG_CACHE_HOME || join(HOME, '.cache');
// The cache holds code, so Node's default folder in /tmp, which other users can write, is not safe.
// Node 20 has no such function, and `skep` does not refuse a Node on which it may still work.
if (isAbsolute(cacheHome)) enableCompileCache?.(join(cacheHome, 'skep'));

require('./skep.cjs');
