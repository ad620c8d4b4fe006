// Runs all tests in one process, because loading a client takes longer than most files take to run.
// The *.long.test.mjs files run only in "make e2e".

import { readdirSync } from "node:fs";
import { describe } from "node:test";

// The imports are inside a suite, so that no test runs, and exits the process, before all files are
// loaded.
describe("all files", async () => {
  for (const name of readdirSync(new URL(".", import.meta.url)).sort()) {
    if (name.endsWith(".test.mjs") && !name.endsWith(".long.test.mjs")) await import(`./${name}`);
  }
});
