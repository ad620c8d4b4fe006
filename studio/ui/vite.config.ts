import { lezer } from "@lezer/generator/rollup";
import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig } from "vite";

// URLs are relative, so that the Studio works behind a proxy that serves it under another path.
export default defineConfig({
  base: "./",
  plugins: [lezer(), svelte()],
  // Replace the component that renders Lucide's icons. Nothing else uses this import path.
  resolve: { alias: [{ find: /^\.\.\/Icon\.svelte$/, replacement: "/src/components/Icon.svelte" }] },
  build: {
    outDir: "../dist",
    emptyOutDir: true,
    target: "es2022",
    license: { fileName: "licenses.md" }, // shipped in packages; bundling strips license comments
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0, // the security policy allows no data: scripts or styles
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700, // kB: the editor, which is loaded when the first one is shown
  },
  server: { proxy: { "^/(?!studio|src|@|node_modules|index\\.html|rook\\.svg)": { target: "http://127.0.0.1:8080", ws: true } } },
});
