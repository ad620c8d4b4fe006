<!--
  A dialog that edits or creates a compare-exchange value. The write succeeds only if the value has
  not been changed or created in the meantime.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import { errorMessage, databasePath, send } from "../../lib/api";
  import { rawElements, formatJson, rawProperties } from "../../lib/json";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { isAtomicGuard } from "./compare-exchange";

  // key is the key of the value to edit, or empty to create a value.
  let { key, close }: { key: string; close: () => void } = $props();

  const db = currentRoute.database;
  // svelte-ignore state_referenced_locally (the key does not change while the dialog is open)
  let name = $state(key); // the key to write; the user can edit it only for a new value
  let text = $state("");
  // The Raft index of the value's last write, or 0 if the value does not exist. The server accepts
  // a write only if this index is still current.
  let index = $state("0");
  let metadata: string | undefined; // raw JSON, which is written back unchanged
  let loaded = $state(false);
  let busy = $state(false);
  let failure = $state("");

  async function load() {
    try {
      const [json] = key
        ? rawElements(rawProperties(await (await send("GET", databasePath(db, "cmpxchg"), { query: { key } })).text()).get("Results")!)
        : [];
      const item = rawProperties(json ?? "{}");
      // The server wraps the user's value as {"Object": value, "@metadata": metadata}.
      const wrapper = rawProperties(item.get("Value") ?? "{}");
      text = formatJson(wrapper.get("Object") ?? (key ? "null" : ""));
      index = item.get("Index") ?? "0";
      metadata = wrapper.get("@metadata");
      loaded = true;
    } catch (e) {
      failure = errorMessage(e);
    }
  }
  void load();

  // write saves the value if method is "PUT", and deletes it if method is "DELETE".
  async function write(method: string) {
    if (busy || !name.trim() || !may("write")) return;
    busy = true;
    failure = "";
    try {
      if (method === "PUT") JSON.parse(text); // throws if the text is not valid JSON
      const body = method === "PUT" ? `{"Object":${text}${metadata ? `,"@metadata":${metadata}` : ""}}` : undefined;
      const response = rawProperties(
        await (await send(method, databasePath(db, "cmpxchg"), { query: { key: name.trim(), index }, body })).text(),
      );
      if (response.get("Successful") === "true") return close();
      failure =
        index === "0"
          ? "A value with this key already exists."
          : `This value has changed since you opened it. Its index is now ${response.get("Index")}.`;
    } catch (e) {
      failure = errorMessage(e);
    } finally {
      busy = false;
    }
  }
</script>

<Dialog title={key || "New value"} width={680} {close} submit={() => write("PUT")}>
  {#if !key}
    <label class="field"><span>Key</span><input class="input" bind:value={name} autocomplete="off" spellcheck="false" /></label>
  {:else if isAtomicGuard(key) && may("write")}
    <p class="warning">
      This is a document's atomic guard. If you change or delete it, cluster-wide transactions on that document may fail or lose their
      protection.
    </p>
  {/if}
  <div class="text">
    {#if loaded}<Editor bind:value={text} label="Value" language="json" readonly={!may("write")} submit={() => write("PUT")} />{/if}
  </div>
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    {#if key && may("write")}<button type="button" class="button danger" disabled={busy} onclick={() => write("DELETE")}>
        Delete
      </button>{/if}
    <button type="button" class="button" onclick={close}>{may("write") ? "Cancel" : "Close"}</button>
    {#if may("write")}<button type="submit" class="button primary" disabled={busy || !loaded || !name.trim()}>Save</button>{/if}
  {/snippet}
</Dialog>

<style>
  .text {
    height: 300px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    overflow: hidden;
  }
</style>
