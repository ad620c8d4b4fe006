<!-- A dialog that overrides a setting for one database, or removes the override. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { ApiError, errorMessage } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import Description from "./Description.svelte";
  import { putSetting } from "./put-setting";
  import type { Setting } from "./settings";

  let { setting, onChange, close }: { setting: Setting; onChange: () => void; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let value = $state(setting.Source === "DatabaseRecord" ? setting.Value : "");
  let isUnsafe = $state(false); // the server has refused the change because nodes are down
  let force = $state(false);
  let busy = $state(false);
  let failure = $state("");

  // save stores text as the database's value of the setting. An empty text removes the override.
  async function save(text: string) {
    busy = true;
    failure = "";
    try {
      await putSetting(currentRoute.database, setting.Key, text || null, { force });
      onChange();
      close();
    } catch (e) {
      failure = errorMessage(e);
      isUnsafe ||= e instanceof ApiError && e.type === "UnsafeConsistencyChangeException";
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
  {#if isUnsafe}
    <label class="checkbox-label"><input type="checkbox" bind:checked={force} /> Force the change, and wait for those nodes</label>
  {/if}
  {#snippet actions()}
    {#if setting.Source === "DatabaseRecord"}
      <button type="button" class="button" disabled={busy} onclick={() => save("")}>Use server value</button>
    {/if}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={busy || !value.trim()}>Save</button>
  {/snippet}
</Dialog>
