import assert from "node:assert/strict";
import { test } from "node:test";

import { isForbidden, signIn, Studio } from "./browser.mjs";

test("an API key signs in, and signs out", async (t) => {
  const studio = await Studio.open(t, { secured: true });
  const { Key } = await studio.key("ada", "Operator");
  const page = await studio.page("#/access", { expected: isForbidden });
  await signIn(page, Key);
  await page.getByRole("region", { name: "API keys" }).getByText("You", { exact: true }).waitFor();
  const [{ secure, httpOnly, sameSite }] = await page.context().cookies();
  assert.deepEqual({ secure, httpOnly, sameSite }, { secure: true, httpOnly: true, sameSite: "Strict" });

  await page.getByRole("button", { name: /^Signed in as ada/ }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in to Rookery" }).waitFor();
  assert.deepEqual(await page.context().cookies(), []);
});
