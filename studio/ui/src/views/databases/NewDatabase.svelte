<!--
  A dialog that creates a database. Only the name is required. The key of an encrypted database is
  shown only here, once.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { errorMessage, post, put, send } from "../../lib/api";
  import { copy } from "../../lib/clipboard";
  import { navigate, link } from "../../lib/router.svelte";
  import { isPlayground } from "../../lib/session.svelte";
  import { refreshDatabases } from "../../lib/state.svelte";
  import { MODE_DESCRIPTIONS } from "./consistency";
  import { countNodes, defaultReplicas } from "./replicas";
  import ReplicasField from "./ReplicasField.svelte";

  let { close }: { close: () => void } = $props();

  const REFUSED_HINTS = "AmbiguousName,OpenRange"; // the recommended value of Query.FailOnHints

  let nameInput = $state("");
  const name = $derived(nameInput.trim());
  let replicas = $state<number>();
  let mode = $state("Available");
  let failsOnHints = $state(true);
  let key = $state(""); // set if the database will be encrypted
  let keySaved = $state(false); // the user has confirmed that they saved the key
  let busy = $state(false);
  let failure = $state("");

  async function toggleEncryption(event: Event) {
    failure = "";
    keySaved = false;
    key = "";
    if (!(event.target as HTMLInputElement).checked) return;
    try {
      key = await (await send("GET", "admin/secrets/generate")).text();
    } catch (e) {
      failure = errorMessage(e);
      (event.target as HTMLInputElement).checked = false;
    }
  }

  async function create() {
    if (busy || !name || (key && !keySaved)) return;
    busy = true;
    failure = "";
    try {
      const replicationFactor = replicas ?? defaultReplicas(await countNodes());
      if (key) await post("admin/secrets", { query: { name }, body: key });
      const settings = {
        ...(mode === "Strict" && { "Consistency.Mode": "Strict" }),
        ...(failsOnHints && !isPlayground() && { "Query.FailOnHints": REFUSED_HINTS }),
      };
      await put("admin/databases", {
        query: { name, replicationFactor },
        body: { DatabaseName: name, Encrypted: key !== "", ...(Object.keys(settings).length > 0 && { Settings: settings }) },
      });
      await refreshDatabases();
      close();
      navigate(link("documents", {}, name));
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }
</script>

<Dialog title="New database" {close} submit={create}>
  <label class="field">
    <span>Name</span>
    <input class="input" bind:value={nameInput} autocomplete="off" spellcheck="false" />
  </label>
  {#if !isPlayground()}
    <ReplicasField bind:value={replicas} />
    <div class="field" role="radiogroup" aria-label="Consistency">
      <span>Consistency</span>
      {#each Object.entries(MODE_DESCRIPTIONS) as [value, description] (value)}
        <label class="checkbox-label">
          <input type="radio" name="mode" {value} bind:group={mode} aria-describedby="mode-{value}" />
          {value}
        </label>
        <p class="muted" id="mode-{value}">{description}</p>
      {/each}
    </div>
    <div class="field">
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={failsOnHints} aria-describedby="fail-on-hints" /> Refuse misleading queries
      </label>
      <p class="muted" id="fail-on-hints">Sets Query.FailOnHints to <code>{REFUSED_HINTS}</code>.</p>
    </div>
    <label class="checkbox-label"><input type="checkbox" onchange={toggleEncryption} /> Encrypt at rest</label>
  {/if}
  {#if key}
    <div class="field">
      <span>Encryption key</span>
      <code class="key">{key}</code>
      <p><button type="button" class="button" onclick={() => copy(key)}>Copy key</button></p>
      <p class="muted">This key is shown only once. Without it, you can't read the data on another machine.</p>
      <label class="checkbox-label"><input type="checkbox" bind:checked={keySaved} /> I have saved the key in a safe place</label>
    </div>
  {/if}
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={busy || !name || (key !== "" && !keySaved)}>Create</button>
  {/snippet}
</Dialog>

<style>
  .key {
    padding: 8px 10px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--page-bg);
    overflow-wrap: anywhere;
    user-select: all;
  }
</style>
