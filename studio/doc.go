// Package studio is the user interface in the browser, as files that the binary carries.
//
// Start at Handler. The sources are in ui (Svelte and TypeScript; ui/src/views.ts lists every view); "make studio" builds them into dist, which is committed, so that
// building Rookery needs no Node.js. The Studio speaks the public HTTP API and nothing else: a view that needs a figure gets a route that everyone may call.
//
// Its help is the manual: the pages of package docs are served as they are below manual/, and the browser renders them. Editing a page needs no build of the Studio.
package studio
