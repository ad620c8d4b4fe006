<!-- Configures the retention, rollups and named values of time series. -->
<script lang="ts">
  import AddCollection from "../../components/AddCollection.svelte";
  import ConfigurationForm from "../../components/ConfigurationForm.svelte";
  import Confirm from "../../components/Confirm.svelte";
  import { errorMessage } from "../../lib/api";
  import { Configuration } from "../../lib/configuration.svelte";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import ValueNames from "./ValueNames.svelte";
  import { toDraft, forever, describeDeletions, validateNames, toStored, type Collection } from "./policies";
  import Policies from "./Policies.svelte";

  const configuration = new Configuration({ path: "timeseries", toDraft, toStored });
  // Descriptions of the entries that the new retention would delete. While the list is not empty, a
  // dialog asks the user to confirm the save.
  let pendingDeletions = $state.raw<string[]>([]);
  // The policies of each collection at the last attempt to save, as JSON. They show whether a
  // collection has been edited since the server rejected it.
  let submittedCollections = $state.raw<string[]>([]);

  const message = $derived(configuration.failure ? errorMessage(configuration.failure) : "");
  const errorPrefix = (collection: string) => `collection ${JSON.stringify(collection)}: `;

  // collectionError returns the error to show at a collection, or "". The server's error starts
  // with the name of the collection whose policies it rejected, and is shown at that collection
  // until the user edits them. "rawpolicy" is the server's name for the retention of raw entries.
  function collectionError(collection: Collection): string {
    const prefix = errorPrefix(collection.name);
    if (!message.startsWith(prefix) || !submittedCollections.includes(JSON.stringify(collection))) return "";
    const text = message.slice(prefix.length).replaceAll(/policy 'rawpolicy'/g, "policy for raw entries");
    return `${text[0]!.toUpperCase()}${text.slice(1)}.`;
  }

  // validateAndSave scrolls to the first error if any named values are invalid. Otherwise it saves,
  // or asks for confirmation first if the new configuration would delete entries.
  function validateAndSave() {
    const draft = configuration.draft!;
    if (draft.namedValues.some((_, i) => validateNames(draft.namedValues, i))) {
      document.querySelector("main [role=alert].error")?.scrollIntoView({ block: "nearest" });
      return;
    }
    pendingDeletions = describeDeletions(toDraft(configuration.stored), draft);
    if (pendingDeletions.length === 0) void save();
  }

  async function save() {
    submittedCollections = configuration.draft!.collections.map((collection) => JSON.stringify(collection));
    if (await configuration.save()) notifySuccess("Time series configuration saved.");
  }
</script>

<ConfigurationForm
  {configuration}
  save={validateAndSave}
  inlineErrors={submittedCollections.some((text) => message.startsWith(errorPrefix(JSON.parse(text).name)))}
>
  {const draft = $derived(configuration.draft!)}
  <section>
    <h2>Retention and rollups</h2>
    <p class="muted">
      Policies apply to all time series of a collection. A rollup stores the first, last, minimum, maximum, sum and count of each interval
      in a time series such as <code>HeartRate@ByHour</code>. Entries older than their retention are deleted.
    </p>
    {#each draft.collections as collection, i (collection.name)}
      <Policies bind:collection={draft.collections[i]!} error={collectionError(collection)} remove={() => draft.collections.splice(i, 1)} />
    {:else}
      <p>
        No policies yet, so all entries are kept. {#if may("admin")}Add a collection to set its retention and rollups.{/if}
      </p>
    {/each}
    {#if may("admin")}
      <AddCollection
        existing={draft.collections.map(({ name }) => name)}
        add={(name) => draft.collections.push({ name, enabled: true, retention: forever(), rollups: [] })}
      />
    {/if}
    {#if draft.collections.length}
      <label>
        Apply policies every <input class="input" type="number" min="0.01" step="any" placeholder="30" bind:value={draft.checkMinutes} /> minutes
      </label>
    {/if}
  </section>
  <section>
    <h2>Named values</h2>
    <p class="muted">
      Names for the values of an entry, in their order, such as Latitude and Longitude. They are labels for clients and tools, and don't
      change the data.
    </p>
    {#each draft.namedValues as named, i (named)}
      <ValueNames
        bind:namedValues={draft.namedValues[i]!}
        error={validateNames(draft.namedValues, i)}
        remove={() => draft.namedValues.splice(i, 1)}
      />
    {:else}
      <p>No named values yet.</p>
    {/each}
    {#if may("admin")}
      <div>
        <button type="button" class="button" onclick={() => draft.namedValues.push({ collection: "", series: "", values: [""] })}>
          Add names
        </button>
      </div>
    {/if}
  </section>
</ConfigurationForm>

{#if pendingDeletions.length}
  <Confirm title="Delete old entries?" confirmLabel="Save and delete" onConfirm={save} close={() => (pendingDeletions = [])}>
    <p>With this configuration, the server permanently deletes:</p>
    <ul>
      {#each pendingDeletions as deletion, i (i)}<li>{deletion}</li>{/each}
    </ul>
  </Confirm>
{/if}

<style>
  input {
    width: 84px;
  }
  ul {
    margin: 0;
    padding-left: 20px;
    overflow-wrap: anywhere;
  }
</style>
