<!--
  The counters of a document. Their values are 64-bit integers, which JavaScript numbers cannot
  hold, so they stay strings.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted, databasePath, post, send } from "../../lib/api";
  import { rawElements, rawProperties, displayValue } from "../../lib/json";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  interface Counter {
    name: string;
    value: string;
    byReplica: [string, string][]; // the amount that each replica has contributed
  }

  let counters = $state.raw<Counter[]>([]);
  let name = $state("");
  let value = $state("1");
  let deleting = $state(""); // the name of the counter to delete, once the user confirms
  let failure = $state<unknown>(null);

  // svelte-ignore state_referenced_locally (the view is recreated for another document)
  const path = databasePath(draft.db, "counters");
  const isInteger = $derived(/^-?\d+$/.test(value.trim()));

  $effect(() => {
    void [draft.changeCount, draft.stored]; // reload when the document or its counters change
    const controller = new AbortController();
    void load(controller.signal);
    return () => controller.abort();
  });

  async function load(signal?: AbortSignal) {
    try {
      const response = await send("GET", path, { query: { docId: draft.id, full: true }, signal });
      counters = rawElements(rawProperties(await response.text()).get("Counters")!).map((text) => {
        const c = rawProperties(text);
        return {
          name: displayValue(c.get("CounterName")),
          value: c.get("TotalValue")!,
          byReplica: [...rawProperties(c.get("CounterValues") ?? "{}")],
        };
      });
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  // applyOperation changes one counter, and reloads. type is "Increment", which adds delta; "Put",
  // which sets the counter to delta; or "Delete".
  async function applyOperation(type: string, counter: string, delta = "0") {
    const operation = `{"Type":"${type}","CounterName":${JSON.stringify(counter)},"Delta":${delta}}`;
    await post(path, { body: `{"Documents":[{"DocumentId":${JSON.stringify(draft.id)},"Operations":[${operation}]}]}` });
    await Promise.all([load(), draft.reload()]);
  }

  async function submit(type: string) {
    failure = null;
    try {
      await applyOperation(type, name.trim(), BigInt(value.trim()).toString());
      [name, value] = ["", "1"];
    } catch (e) {
      failure = e;
    }
  }

  // edit copies a counter into the form.
  const edit = (c: Counter) => ([name, value] = [c.name, c.value]);
</script>

{#if may("write")}<form onsubmit={(event) => (event.preventDefault(), submit("Put"))}>
    <input class="input name" aria-label="Counter name" placeholder="Name" bind:value={name} autocomplete="off" />
    <input class="input value" aria-label="Value" inputmode="numeric" bind:value autocomplete="off" />
    <button class="button" disabled={!name.trim() || !isInteger || !draft.stored}>Set</button>
    <button type="button" class="button" disabled={!name.trim() || !isInteger || !draft.stored} onclick={() => submit("Increment")}>
      Increment
    </button>
  </form>{/if}
{#if failure}<ErrorMessage error={failure} />{/if}
<table class="data-table">
  <tbody>
    {#each counters as c (c.name)}
      <tr>
        <td>{c.name}</td>
        <td class="number" title={c.byReplica.map(([replica, amount]) => `${replica}: ${amount}`).join("\n")}>{c.value}</td>
        <td class="row-action">
          {#if may("write")}<button class="button ghost" aria-label="Edit {c.name}" onclick={() => edit(c)}>Edit</button>
            <button class="button ghost danger" aria-label="Delete {c.name}" onclick={() => (deleting = c.name)}>Delete</button>{/if}
        </td>
      </tr>
    {:else}
      <tr><td class="muted">No counters.</td></tr>
    {/each}
  </tbody>
</table>

{#if deleting}<Confirm
    title="Delete {deleting}?"
    confirmLabel="Delete"
    onConfirm={() => applyOperation("Delete", deleting)}
    close={() => (deleting = "")}
  />{/if}

<style>
  form {
    display: flex;
    gap: 6px;
    padding: 10px 12px;
  }
  .name {
    flex: 1;
  }
  .value {
    width: 90px;
    text-align: right;
  }
  td {
    overflow-wrap: anywhere;
  }
  .row-action {
    width: 1px;
    white-space: nowrap;
  }
</style>
