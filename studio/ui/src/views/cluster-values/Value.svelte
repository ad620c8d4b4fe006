<!--
  A dialog that edits or creates a compare-exchange value. The write succeeds only if the value has
  not been changed or created in the meantime.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import { messageOf, of, send } from "../../lib/api";
  import { elements, format, members } from "../../lib/json";
  import { place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { isGuard } from "./exchange";

  let { key, close }: { key: string; close: () => void } = $props();

  const db = place.database;
  // svelte-ignore state_referenced_locally (the key does not change while the dialog is open)
  let name = $state(key);
  let text = $state("");
  let index = $state("0"); // 0 means that the value does not exist
  let metadata: string | undefined;
  let known = $state(false);
  let busy = $state(false);
  let failure = $state("");

  async function load() {
    try {
      const [found] = key ? elements(members(await (await send("GET", of(db, "cmpxchg"), { query: { key } })).text()).get("Results")!) : [];
      const one = members(found ?? "{}");
      const held = members(one.get("Value") ?? "{}");
      text = format(held.get("Object") ?? (key ? "null" : ""));
      index = one.get("Index") ?? "0";
      metadata = held.get("@metadata");
      known = true;
    } catch (e) {
      failure = messageOf(e);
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
      const answer = members(await (await send(method, of(db, "cmpxchg"), { query: { key: name.trim(), index }, body })).text());
      if (answer.get("Successful") === "true") return close();
      failure =
        index === "0"
          ? "A value with this key already exists."
          : `This value has changed since you opened it. Its index is now ${answer.get("Index")}.`;
    } catch (e) {
      failure = messageOf(e);
    } finally {
      busy = false;
    }
  }
</script>

<Dialog title={key || "New value"} width={680} {close} submit={() => write("PUT")}>
  {#if !key}
    <label class="field"><span>Key</span><input class="input" bind:value={name} autocomplete="off" spellcheck="false" /></label>
  {:else if isGuard(key) && may("write")}
    <p class="warn">
      This is a document's atomic guard. If you change or delete it, cluster-wide transactions on that document may fail or lose their
      protection.
    </p>
  {/if}
  <div class="text">
    {#if known}<Editor bind:value={text} label="Value" language="json" readonly={!may("write")} submit={() => write("PUT")} />{/if}
  </div>
  {#if failure}<p class="bad" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    {#if key && may("write")}<button type="button" class="button danger" disabled={busy} onclick={() => write("DELETE")}>
        Delete
      </button>{/if}
    <button type="button" class="button" onclick={close}>{may("write") ? "Cancel" : "Close"}</button>
    {#if may("write")}<button type="submit" class="button main" disabled={busy || !known || !name.trim()}>Save</button>{/if}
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
