<!--
  Sets the level of the log that the server writes to standard error. It does not affect what the
  log view shows.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { get, errorMessage, post } from "../../lib/api";
  import { link } from "../../lib/router.svelte";

  // The API calls the log level "mode". MODES maps each mode to the label that users see.
  const MODES: Record<string, string> = { None: "Errors", Operations: "Warnings and errors", Information: "Everything" };

  let currentMode = $state("");
  let configuredMode = $state(""); // the mode from the server's settings
  let selected = $state("");
  let isOpen = $state(false);
  let failure = $state("");

  async function load() {
    try {
      ({ CurrentMode: currentMode, Mode: configuredMode } = await get("admin/logs/configuration"));
    } catch {
      // This hides the button: a user who cannot read the level cannot change it either.
      currentMode = "";
    }
  }
  void load();

  function openDialog() {
    [selected, failure, isOpen] = [currentMode, "", true];
  }

  async function submit() {
    try {
      await post("admin/logs/configuration", { body: { Mode: selected } });
      isOpen = false;
    } catch (e) {
      failure = errorMessage(e);
    }
    await load();
  }
</script>

{#if currentMode}<button class="button" onclick={openDialog}>Log level: {MODES[currentMode]?.toLowerCase()}</button>{/if}

{#if isOpen}
  <Dialog title="Log level" {submit} close={() => (isOpen = false)}>
    <fieldset>
      <legend class="visually-hidden">Lines</legend>
      {#each Object.entries(MODES) as [mode, label] (mode)}
        <label class="checkbox-label"><input type="radio" value={mode} bind:group={selected} /> {label}</label>
      {/each}
    </fieldset>
    <p>These messages are written to the server's standard error. This view always shows all messages.</p>
    <p>
      Applies until the server restarts. It then returns to “{MODES[configuredMode]?.toLowerCase()}”, as set in
      <a href={link("settings", { filter: "Logs.Mode" }, "")}>the server settings</a>.
    </p>
    {#if failure}<p class="error" role="alert">{failure}</p>{/if}
    {#snippet actions()}
      <button type="button" class="button" onclick={() => (isOpen = false)}>Cancel</button>
      <button type="submit" class="button primary">Change</button>
    {/snippet}
  </Dialog>
{/if}

<style>
  fieldset {
    display: grid;
    gap: 8px;
    margin: 0;
    padding: 0;
    border: 0;
  }
</style>
