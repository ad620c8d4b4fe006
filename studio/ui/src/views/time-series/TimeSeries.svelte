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

  const c = new Configuration({ path: "timeseries", toDraft, toStored });
  let pendingDeletions = $state.raw<string[]>([]); // the deletions that the user has to confirm
  let sent = $state.raw<string[]>([]); // the collections of the last save, as JSON

  const message = $derived(c.failure ? errorMessage(c.failure) : "");
  const errorPrefix = (collection: string) => `collection ${JSON.stringify(collection)}: `;

  // The server's error starts with the collection whose policies it rejected. The error is shown at
  // that collection until its policies are edited.
  function errorFor(collection: Collection): string {
    const head = errorPrefix(collection.name);
    if (!message.startsWith(head) || !sent.includes(JSON.stringify(collection))) return "";
    const text = message.slice(head.length).replaceAll(/policy 'rawpolicy'/g, "policy for raw entries");
    return `${text[0]!.toUpperCase()}${text.slice(1)}.`;
  }

  function validateAndSave() {
    const draft = c.draft!;
    if (draft.named.some((_, i) => validateNames(draft.named, i))) {
      document.querySelector("main [role=alert].bad")?.scrollIntoView({ block: "nearest" });
      return;
    }
    pendingDeletions = describeDeletions(toDraft(c.stored), draft);
    if (pendingDeletions.length === 0) void save();
  }

  async function save() {
    sent = c.draft!.collections.map((collection) => JSON.stringify(collection));
    if (await c.save()) notifySuccess("Time series configuration saved.");
  }
</script>

<ConfigurationForm
  configuration={c}
  save={validateAndSave}
  inlineErrors={sent.some((text) => message.startsWith(errorPrefix(JSON.parse(text).name)))}
>
  {@const draft = c.draft!}
  <section>
    <h2>Retention and rollups</h2>
    <p class="soft">
      Policies apply to all time series of a collection. A rollup stores the first, last, minimum, maximum, sum and count of each interval
      in a time series such as <code>HeartRate@ByHour</code>. Entries older than their retention are deleted.
    </p>
    {#each draft.collections as collection, i (collection.name)}
      <Policies bind:collection={draft.collections[i]!} error={errorFor(collection)} remove={() => draft.collections.splice(i, 1)} />
    {:else}
      <p>
        No policies yet, so all entries are kept. {#if may("admin")}Add a collection to set its retention and rollups.{/if}
      </p>
    {/each}
    {#if may("admin")}
      <AddCollection
        existing={draft.collections.map(({ name }) => name)}
        add={(name) => draft.collections.push({ name, on: true, keep: forever(), rollups: [] })}
      />
    {/if}
    {#if draft.collections.length}
      <label>
        Apply policies every <input class="input" type="number" min="0.01" step="any" placeholder="30" bind:value={draft.minutes} /> minutes
      </label>
    {/if}
  </section>
  <section>
    <h2>Named values</h2>
    <p class="soft">
      Names for the values of an entry, in their order, such as Latitude and Longitude. They are labels for clients and tools, and don't
      change the data.
    </p>
    {#each draft.named as named, i (named)}
      <ValueNames bind:named={draft.named[i]!} error={validateNames(draft.named, i)} remove={() => draft.named.splice(i, 1)} />
    {:else}
      <p>No named values yet.</p>
    {/each}
    {#if may("admin")}
      <div>
        <button type="button" class="button" onclick={() => draft.named.push({ collection: "", series: "", values: [""] })}>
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
      {#each pendingDeletions as what, i (i)}<li>{what}</li>{/each}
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
