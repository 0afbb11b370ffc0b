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

const target = process.env.SKEP_DEV_SERVER ?? 'http://127.0.0.1:4000';

/** Builds the console. `npm run dev` serves it with hot reload, and forwards API requests to its server. */
export default defineConfig({
  root: import.meta.dirname,
  cacheDir: '../.lab/vite',
  plugins: [react(), omitGraphiqlFonts],
  build: {
    outDir: '../dist/web',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0,
    // The largest chunk is Monaco, which only the GraphiQL page loads.
    chunkSizeWarningLimit: 2_500,
    // GraphiQL's files have "use no memo" directives, which only the React Compiler reads.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
  },
  // The dependency optimizer of `npm run dev` cannot load the `?worker` imports of these modules.
  optimizeDeps: { exclude: ['graphiql/setup-workers/vite', '@graphiql/react/setup-workers/vite'] },
  server: {
    proxy: {
      '/graphql': { target, ws: true },
      '/exec': { target, ws: true },
      '/session': { target },
      '/readyz': { target },
    },
  },
});
