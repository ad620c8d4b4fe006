// All tests in one process: loading a client takes longer than most files take to run.

import { readdirSync } from "node:fs";
import { describe } from "node:test";

// Inside a suite, so that no test runs, and ends the process, before all files are loaded.
describe("all files", async () => {
  for (const name of readdirSync(new URL(".", import.meta.url)).sort()) {
    if (name.endsWith(".test.mjs")) await import(`./${name}`);
  }
});
