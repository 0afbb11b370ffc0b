import react from '@vitejs/plugin-react';
import { defineConfig, type Plugin } from 'vite';

/** GraphiQL embeds 400 kB of fonts as data URLs, which the console's content security policy refuses. */
const omitGraphiqlFonts: Plugin = {
  name: 'omit-graphiql-fonts',
  enforce: 'pre',
  transform: {
    filter: { id: /\/graphiql\/dist\/style\.css$/ },
    handler: (css) => css.replaceAll(/@font-face\s*\{[^}]*\}/g, ''),
  },
};

/**
 * Builds the console. `npx vite web` serves it with hot reloading and proxies requests to a server on port
 * 4000.
 */
export default defineConfig({
  root: import.meta.dirname,
  plugins: [react(), omitGraphiqlFonts],
  build: {
    outDir: '../dist/web',
    emptyOutDir: true,
    target: 'es2022',
    license: { fileName: 'licenses.md' },
    assetsInlineLimit: 0,
    chunkSizeWarningLimit: 1_000,
  },
  server: {
    proxy: {
      '/graphql': { target: 'http://127.0.0.1:4000', ws: true },
      '/exec': { target: 'http://127.0.0.1:4000', ws: true },
      '/session': { target: 'http://127.0.0.1:4000' },
    },
  },
});
