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

  let { key, close }: { key: string; close: () => void } = $props();

  const db = currentRoute.database;
  // svelte-ignore state_referenced_locally (the key does not change while the dialog is open)
  let name = $state(key);
  let text = $state("");
  let index = $state("0"); // 0 means that the value does not exist
  let metadata: string | undefined;
  let loaded = $state(false);
  let busy = $state(false);
  let failure = $state("");

  async function load() {
    try {
      const [json] = key
        ? rawElements(rawProperties(await (await send("GET", databasePath(db, "cmpxchg"), { query: { key } })).text()).get("Results")!)
        : [];
      const item = rawProperties(json ?? "{}");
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

  async function write(method: string) {
    if (busy || !name.trim() || !may("write")) return;
    busy = true;
    failure = "";
    try {
      if (method === "PUT") JSON.parse(text);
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
    <p class="warn">
      This is a document's atomic guard. If you change or delete it, cluster-wide transactions on that document may fail or lose their
      protection.
    </p>
  {/if}
  <div class="text">
    {#if loaded}<Editor bind:value={text} label="Value" language="json" readonly={!may("write")} submit={() => write("PUT")} />{/if}
  </div>
  {#if failure}<p class="bad" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    {#if key && may("write")}<button type="button" class="button danger" disabled={busy} onclick={() => write("DELETE")}>
        Delete
      </button>{/if}
    <button type="button" class="button" onclick={close}>{may("write") ? "Cancel" : "Close"}</button>
    {#if may("write")}<button type="submit" class="button main" disabled={busy || !loaded || !name.trim()}>Save</button>{/if}
  {/snippet}
</Dialog>

<style>
  .text {
    height: 300px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    overflow: hidden;
  }
</style>
