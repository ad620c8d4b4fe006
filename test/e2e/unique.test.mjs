// Tests for unique constraints, which the official clients know only through their errors.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  test("a unique constraint rejects a duplicate, and allows a swap", async (t) => {
    const store = await newStore(t);
    const put = async (path, body) => {
      const url = `${store.urls[0]}/databases/${store.database}/admin/${path}`;
      const response = await fetch(url, { method: "PUT", body: JSON.stringify(body) });
      assert.ok(response.ok, await response.text());
    };
    await put("configuration/settings", { "Consistency.Mode": "Strict" });
    await put("unique-constraints", { Collection: "Users", Fields: ["name"] });
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Bo" }) });

    await assert.rejects(save(store, { "users/3": new User({ name: "Cy" }), "users/4": new User({ name: "ADA" }) }), {
      name: "ConcurrencyException",
      message: /violates unique constraint.*"users\/1" has the same name/s,
    });

    const session = store.openSession();
    assert.equal(await session.load("users/3"), null);
    (await session.load("users/1")).name = "Bo";
    (await session.load("users/2")).name = "Ada";
    await session.saveChanges();
  });
});
