<!-- A dialog that overrides a setting for one database, or removes the override. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { get, errorMessage, databasePath, put } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import Description from "./Description.svelte";
  import type { Setting } from "./settings";

  let { setting, onChange, close }: { setting: Setting; onChange: () => void; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let value = $state(setting.Source === "DatabaseRecord" ? setting.Value : "");
  let busy = $state(false);
  let failure = $state("");

  // save stores text as the database's value of the setting. An empty text removes the override.
  async function save(text: string) {
    busy = true;
    failure = "";
    try {
      // The request replaces all overrides of the database, so it must include the others. They are
      // read from the database record, because the values that the settings view shows mask
      // secrets.
      const { Settings } = await get<{ Settings?: Record<string, string | null> }>(databasePath(currentRoute.database, "admin/record"));
      const others = Object.entries(Settings ?? {}).filter(([key]) => key.toLowerCase() !== setting.Key.toLowerCase());
      await put(databasePath(currentRoute.database, "admin/configuration/settings"), {
        body: Object.fromEntries(text ? [...others, [setting.Key, text]] : others),
      });
      onChange();
      close();
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }
</script>

<Dialog title={setting.Key} {close} submit={() => value.trim() && save(value.trim())}>
  <p class="muted"><Description text={setting.Description} /></p>
  <label class="field">
    <span>Value for {currentRoute.database}</span>
    <input
      class="input"
      bind:value
      placeholder={setting.Source === "DatabaseRecord" ? setting.Default : setting.Value}
      autocomplete="off"
    />
  </label>
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    {#if setting.Source === "DatabaseRecord"}
      <button type="button" class="button" disabled={busy} onclick={() => save("")}>Use server value</button>
    {/if}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={busy || !value.trim()}>Save</button>
  {/snippet}
</Dialog>
