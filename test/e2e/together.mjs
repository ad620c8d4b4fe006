// All tests in one process: loading a client takes longer than most files take to run. Those in *.long.test.mjs are left to "make e2e".

import { readdirSync } from "node:fs";
import { describe } from "node:test";

// Inside a suite, so that no test runs, and ends the process, before all files are loaded.
describe("all files", async () => {
  for (const name of readdirSync(new URL(".", import.meta.url)).sort()) {
    if (name.endsWith(".test.mjs") && !name.endsWith(".long.test.mjs")) await import(`./${name}`);
  }
});
