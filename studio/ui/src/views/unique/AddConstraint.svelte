<!-- The dialog that adds a unique constraint, or lists the duplicates that prevent it. -->
<script lang="ts">
  import FormDialog from "../../components/FormDialog.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { ApiError, databasePath, put } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute, link } from "../../lib/router.svelte";

  let { onAdded, close }: { onAdded: () => Promise<unknown>; close: () => void } = $props();

  const definition = $state({ Name: "", Collection: "", Fields: [] as string[], CaseSensitive: false });
  let duplicates = $state<{ Values: unknown[]; Ids: string[]; HasMoreIds: boolean }[]>([]);

  async function add() {
    duplicates = [];
    try {
      const added = await put(databasePath(currentRoute.database, "admin/unique-constraints"), { body: definition });
      notifySuccess(`Constraint ${added.Name} added.`);
    } catch (e) {
      if (e instanceof ApiError) duplicates = e.body?.Duplicates ?? [];
      throw e;
    }
    await onAdded();
    close();
  }
</script>

<FormDialog
  title="New unique constraint"
  submitLabel="Add constraint"
  ready={definition.Collection !== "" && definition.Fields.length > 0}
  onSubmit={add}
  {close}
>
  <label class="field">
    <span>Collection</span><input class="input" bind:value={definition.Collection} placeholder="Users" autocomplete="off" />
  </label>
  <label class="field">
    <span>Fields, separated by commas</span><ListInput bind:value={definition.Fields} placeholder="Tenant, Email" />
  </label>
  <label class="field"><span>Name (optional)</span><input class="input" bind:value={definition.Name} autocomplete="off" /></label>
  <label class="checkbox-label"><input type="checkbox" bind:checked={definition.CaseSensitive} /> Case-sensitive</label>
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
