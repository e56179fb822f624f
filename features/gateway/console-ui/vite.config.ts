import { defineConfig } from 'vite';

/** One page with its code and styles, which the gateway serves from dist/console. */
export default defineConfig({
  root: import.meta.dirname,
  base: './',
  logLevel: 'warn',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: { target: 'es2024', reportCompressedSize: false },
  // For `npx vite features/gateway/console-ui`: a broker on this machine responds to all other requests.
  server: { proxy: { '^/(console|topics|subjects|schemas|config|v3)/?': 'http://127.0.0.1:8081' } },
});
