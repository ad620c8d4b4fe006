<!--
  Lists the identities, and lets the user set their values. An identity is a cluster-wide counter
  for an ID prefix: a document that is saved with the ID "users|" gets its next number, as in
  "users/7".
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted, databasePath, post, send } from "../../lib/api";
  import { rawProperties } from "../../lib/json";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";

  const db = currentRoute.database;
  // Pairs of a prefix and its latest value. The values stay strings, because they are 64-bit
  // integers.
  let identities = $state.raw<[string, string][] | null>(null);
  let name = $state(""); // the prefix in the form
  let value = $state("");
  let failure = $state<unknown>(null);

  const isValid = $derived(name.trim() !== "" && /^\d+$/.test(value.trim()));

  async function load(signal?: AbortSignal) {
    try {
      identities = [...rawProperties(await (await send("GET", databasePath(db, "debug/identities"), { signal })).text())];
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  $effect(() => {
    const controller = new AbortController();
    void load(controller.signal);
    return () => controller.abort();
  });

  // submit sets the latest value of an identity. The force parameter allows a value that is lower
  // than the current one.
  async function submit() {
    failure = null;
    try {
      await post(databasePath(db, "identity/seed"), { query: { name: name.trim(), value: value.trim(), force: true } });
      [name, value] = ["", ""];
      await load();
    } catch (e) {
      failure = e;
    }
  }
</script>

<div class="view">
  {#if may("write")}<form class="toolbar" onsubmit={(event) => (event.preventDefault(), submit())}>
      <input class="input" aria-label="Prefix" placeholder="Prefix, e.g. users|" bind:value={name} autocomplete="off" spellcheck="false" />
      <input class="input" aria-label="Latest value" placeholder="Latest value" inputmode="numeric" bind:value autocomplete="off" />
      <button class="button" disabled={!isValid}>Set</button>
      <span class="muted">The next document gets this value plus one. Lowering it can lead to duplicate IDs.</span>
    </form>{/if}
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body no-padding">
    {#if identities?.length === 0}
      <p class="muted">No identities yet. Saving a document whose ID ends with | creates one.</p>
    {:else if identities}
      <table class="data-table">
        <thead><tr><th>Prefix</th><th class="number">Latest value</th><th><span class="visually-hidden">Actions</span></th></tr></thead>
        <tbody>
          {#each identities as [prefix, latestValue] (prefix)}
            <tr>
              <td>{prefix}</td>
              <td class="number">{latestValue}</td>
              <td>
                {#if may("write")}<button
                    class="button ghost"
                    aria-label="Edit {prefix}"
                    onclick={() => ([name, value] = [prefix, latestValue])}
                  >
                    Edit
                  </button>{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    {/if}
  </div>
</div>

<style>
  p {
    padding: 24px 16px;
  }
  table {
    width: auto;
    min-width: 460px;
  }
</style>
