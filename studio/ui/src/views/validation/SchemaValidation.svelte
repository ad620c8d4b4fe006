<!-- Edits the JSON Schemas of the collections. -->
<script lang="ts">
  import AddCollection from "../../components/AddCollection.svelte";
  import ConfigurationForm from "../../components/ConfigurationForm.svelte";
  import { Configuration } from "../../lib/configuration.svelte";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import Hints from "../query/Hints.svelte";
  import SchemaEditor, { type Validator } from "./SchemaEditor.svelte";

  interface Stored {
    Disabled?: boolean;
    ValidatorsPerCollection?: Record<string, Validator> | null;
  }

  const configuration = new Configuration({
    path: "schema-validation",
    toDraft: (stored: Stored | null) => ({
      enabled: !stored?.Disabled,
      entries: Object.entries(stored?.ValidatorsPerCollection ?? {}).map(([collection, validator]) => ({
        collection,
        validator: { ...validator, Disabled: Boolean(validator.Disabled) },
      })),
    }),
    toStored: (draft) => ({
      Disabled: !draft.enabled,
      ValidatorsPerCollection: Object.fromEntries(draft.entries.map((entry) => [entry.collection, entry.validator])),
    }),
  });

  async function save() {
    if (await configuration.save()) notifySuccess("Schemas saved. They apply to later writes.");
  }
</script>

<ConfigurationForm {configuration} {save}>
  {const draft = $derived(configuration.draft!)}
  <section>
    <h2>Schema validation</h2>
    <p class="muted">
      {draft.entries.length ? "" : "No schemas yet."} A write fails if its document does not match the JSON Schema of the collection. Stored documents
      stay as they are, so try a schema on them before you save it.
    </p>
    <Hints hints={configuration.saveResponse?.Hints ?? []} warnings={configuration.saveResponse?.Warnings ?? []} />
    <label class="checkbox-label"><input type="checkbox" bind:checked={draft.enabled} /> Validate writes</label>
    {#if may("admin")}
      <AddCollection
        existing={draft.entries.map((entry) => entry.collection)}
        add={(collection) => draft.entries.unshift({ collection, validator: { Schema: "", Disabled: false } })}
      />
    {/if}
  </section>
  {#each draft.entries as entry, i (entry.collection)}
    <SchemaEditor collection={entry.collection} bind:validator={entry.validator} remove={() => draft.entries.splice(i, 1)} />
  {/each}
</ConfigurationForm>
