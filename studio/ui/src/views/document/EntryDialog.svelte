<!--
  A dialog that adds a time series entry or edits an existing one. Adding an entry under a name that
  the document does not have yet creates that time series.
-->
<script lang="ts" module>
  export interface Entry {
    Timestamp: string;
    Tag: string | null;
    Values: (number | string)[]; // the strings are "NaN", "Infinity" and "-Infinity"
  }
</script>

<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { errorMessage, databasePath, post } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { setQuery } from "../../lib/router.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft, series, entry, close }: { draft: Draft; series: string; entry?: Entry; close: () => void } = $props();

  // The props supply only the initial values.
  /* svelte-ignore state_referenced_locally */
  let name = $state(series);
  /* svelte-ignore state_referenced_locally */
  let [timestamp, values, tag] = $state([entry?.Timestamp ?? new Date().toISOString(), entry?.Values.join(", ") ?? "", entry?.Tag ?? ""]);
  let failure = $state("");

  const numbers = $derived(values.split(/[\s,;]+/).filter(Boolean)); // not yet parsed or validated
  const isComplete = $derived(name.trim() !== "" && numbers.length > 0);

  async function submit() {
    if (!isComplete) return;
    try {
      const invalid = numbers.find((n) => !isFinite(Number(n)));
      if (invalid) throw new Error(`“${invalid}” is not a number.`);
      if (isNaN(Date.parse(timestamp))) throw new Error("Enter the time as 2026-01-31 13:05, or 2026-01-31T13:05Z for UTC.");
      const entry = { Timestamp: new Date(timestamp).toISOString(), Values: numbers.map(Number), Tag: tag.trim() || null };
      // A name that starts with "INC:" denotes an incremental time series, which adds up the values
      // that have the same timestamp. It takes increments without tags, instead of entries to
      // append.
      const operations = /^INC:/i.test(name) ? { Increments: [{ ...entry, Tag: undefined }] } : { Appends: [entry] };
      await post(databasePath(draft.db, "timeseries"), { query: { docId: draft.id }, body: { Name: name.trim(), ...operations } });
      setQuery({ series: name.trim() });
      draft.scheduleReload();
      close();
    } catch (e) {
      failure = errorMessage(e);
    }
  }
</script>

<Dialog title={entry ? `Edit entry in ${series}` : "Add entry"} {close} {submit}>
  {#if entry}
    <p>Entry at {formatTime(entry.Timestamp)}</p>
  {:else}
    <label class="field"><span>Time series</span><input class="input" bind:value={name} autocomplete="off" /></label>
    <label class="field"><span>Time</span><input class="input mono" bind:value={timestamp} autocomplete="off" /></label>
  {/if}
  <label class="field"><span>Values</span><input class="input mono" bind:value={values} placeholder="59.5, 61" autocomplete="off" /></label>
  <label class="field"><span>Tag</span><input class="input" bind:value={tag} placeholder="watches/1-A" autocomplete="off" /></label>
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={!isComplete}>{entry ? "Save" : "Add"}</button>
  {/snippet}
</Dialog>
