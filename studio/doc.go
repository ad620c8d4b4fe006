// Package studio embeds the Studio, Rookery's web interface, in the binary, and serves it.
//
// Start at [Handler]. The sources, in Svelte and TypeScript, are in the directory ui;
// ui/src/views.ts lists every view. "make studio" builds the sources into the directory dist, which
// is committed so that building Rookery does not require Node.js.
//
// The Studio uses only the public HTTP API. If a view needs new data, add a public route for it.
//
// The Studio's help is the manual. The pages of package docs are served unmodified under manual/
// and rendered in the browser, so editing a page does not require rebuilding the Studio.
package studio
