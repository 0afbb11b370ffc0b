import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';

/**
 * Builds the console. `npx vite web` serves it with hot reloading and proxies requests to a server on port
 * 4000.
 */
export default defineConfig({
  root: import.meta.dirname,
  plugins: [react()],
  build: { outDir: '../dist/web', emptyOutDir: true, target: 'es2022', assetsInlineLimit: 0 },
  server: {
    proxy: {
      '/graphql': { target: 'http://127.0.0.1:4000', ws: true },
      '/exec': { target: 'http://127.0.0.1:4000', ws: true },
      '/session': { target: 'http://127.0.0.1:4000' },
    },
  },
});
