import { defineConfig } from 'vite';

export default defineConfig({
  // Relative paths, so that a proxy may serve the page below any prefix.
  base: './',
  build: {
    chunkSizeWarningLimit: 1_200,
    // "use client" in the libraries is for servers that render React.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
  },
});
