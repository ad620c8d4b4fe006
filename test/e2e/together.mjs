// Runs the test files in one process, because loading a client takes longer than most files take to
// run. It omits the *.long.test.mjs files, which run only in "make e2e".

import { readdirSync } from "node:fs";
import { describe } from "node:test";

// The imports are inside a suite, so that no test runs before all files are loaded. Otherwise
// --test-force-exit could end the process as soon as the tests loaded so far have finished.
describe("all files", async () => {
  for (const name of readdirSync(new URL(".", import.meta.url)).sort()) {
    if (name.endsWith(".test.mjs") && !name.endsWith(".long.test.mjs")) await import(`./${name}`);
  }
});
