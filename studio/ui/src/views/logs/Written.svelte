<!--
  Sets the level of the log that the server writes to standard error. It does not affect what the
  log view shows.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { get, messageOf, post } from "../../lib/api";
  import { link } from "../../lib/router.svelte";

  const MODES: Record<string, string> = { None: "Errors", Operations: "Warnings and errors", Information: "Everything" };

  let now = $state("");
  let settled = $state(""); // the mode from the server's settings
  let chosen = $state("");
  let asking = $state(false);
  let failure = $state("");

  async function look() {
    try {
      ({ CurrentMode: now, Mode: settled } = await get("admin/logs/configuration"));
    } catch {
      now = ""; // a user who cannot read the level cannot change it either
    }
  }
  void look();

  function ask() {
    [chosen, failure, asking] = [now, "", true];
  }

  async function submit() {
    try {
      await post("admin/logs/configuration", { body: { Mode: chosen } });
      asking = false;
    } catch (e) {
      failure = messageOf(e);
    }
    await look();
  }
</script>

{#if now}<button class="button" onclick={ask}>Log level: {MODES[now]?.toLowerCase()}</button>{/if}

{#if asking}
  <Dialog title="Log level" {submit} close={() => (asking = false)}>
    <fieldset>
      <legend class="hidden-text">Lines</legend>
      {#each Object.entries(MODES) as [mode, says] (mode)}
        <label class="check"><input type="radio" value={mode} bind:group={chosen} /> {says}</label>
      {/each}
    </fieldset>
    <p>These messages are written to the server's standard error. This view always shows all messages.</p>
    <p>
      Applies until the server restarts. It then returns to “{MODES[settled]?.toLowerCase()}”, as set in
      <a href={link("settings", { filter: "Logs.Mode" }, "")}>the server settings</a>.
    </p>
    {#if failure}<p class="bad" role="alert">{failure}</p>{/if}
    {#snippet actions()}
      <button type="button" class="button" onclick={() => (asking = false)}>Cancel</button>
      <button type="submit" class="button main">Change</button>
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
