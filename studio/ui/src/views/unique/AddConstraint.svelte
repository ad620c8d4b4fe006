<!-- The dialog that adds a unique constraint, or lists the duplicates that prevent it. -->
<script lang="ts">
  import FormDialog from "../../components/FormDialog.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { ApiError, databasePath, put } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute, link } from "../../lib/router.svelte";
  import { findDatabase } from "../../lib/state.svelte";
  import { putSetting } from "../settings/put-setting";

  let { onAdded, close }: { onAdded: (response: any) => Promise<unknown>; close: () => void } = $props();

  const definition = $state({ Name: "", Collection: "", Fields: [] as string[], CaseSensitive: false, Where: "" });
  let duplicates = $state<{ Values: unknown[]; Ids: string[]; HasMoreIds: boolean }[]>([]);
  const needsSwitch = $derived(findDatabase(currentRoute.database)?.ConsistencyMode === "Available");
  let agreesToSwitch = $state(false);

  async function add() {
    duplicates = [];
    let added;
    try {
      const database = currentRoute.database;
      const path = databasePath(database, "admin/unique-constraints");
      if (needsSwitch) {
        // Duplicates must not leave the database in another mode.
        await put(path, { query: { dryRun: true }, body: definition });
        await putSetting(database, "Consistency.Mode", "Strict");
      }
      added = await put(path, { body: definition });
      notifySuccess(`Constraint ${added.Name} added.`);
    } catch (e) {
      if (e instanceof ApiError) duplicates = e.body?.Duplicates ?? [];
      throw e;
    }
    await onAdded(added);
    close();
  }
</script>

<FormDialog
  title="New unique constraint"
  submitLabel="Add constraint"
  ready={definition.Collection !== "" && definition.Fields.length > 0 && (!needsSwitch || agreesToSwitch)}
  onSubmit={add}
  {close}
>
  <label class="field">
    <span>Collection</span><input class="input" bind:value={definition.Collection} placeholder="Users" autocomplete="off" />
  </label>
  <label class="field">
    <span>Fields, separated by commas</span><ListInput bind:value={definition.Fields} placeholder="Tenant, Email" />
  </label>
  <label class="field">
    <span>Only documents where (optional)</span>
    <input class="input" bind:value={definition.Where} placeholder="DeletedAt is null" autocomplete="off" />
  </label>
  <label class="field"><span>Name (optional)</span><input class="input" bind:value={definition.Name} autocomplete="off" /></label>
  <label class="checkbox-label"><input type="checkbox" bind:checked={definition.CaseSensitive} /> Case-sensitive</label>
  {#if needsSwitch}
    <p class="hint warning">
      Unique constraints need strict consistency. Writes are then slower, and in a cluster, reads and writes stop without a majority of the
      nodes.
    </p>
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={agreesToSwitch} /> Switch {currentRoute.database} to strict consistency
    </label>
  {/if}
  {#if duplicates.length}
    <ul aria-label="Duplicates">
      {#each duplicates as { Values, Ids, HasMoreIds }, position (position)}
        <li>
          <code>{Values.map((value) => JSON.stringify(value)).join(", ")}</code>
          <div>
            {#each Ids as id, i (id)}{i ? ", " : ""}<a href={link("document", { id })}>{id}</a>{/each}{HasMoreIds ? ", …" : ""}
          </div>
        </li>
      {/each}
    </ul>
  {/if}
</FormDialog>

<style>
  ul {
    display: grid;
    gap: 8px;
    max-height: 200px;
    margin: 0;
    padding: 0;
    overflow-y: auto;
    overflow-wrap: anywhere;
    list-style: none;
  }
</style>
