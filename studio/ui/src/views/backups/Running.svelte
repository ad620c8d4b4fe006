<!-- The running action of a backup schedule, with a Cancel button. -->
<script lang="ts">
  import { of, post } from "../../lib/api";
  import { bytes } from "../../lib/format";
  import { problem } from "../../lib/notices.svelte";
  import Note from "../cluster/Note.svelte";
  import { WORK, type Running } from "./backups";
  import { length, msOf } from "./times";

  let { database, name, running, now }: { database: string; name: string; running: Running; now: number } = $props();

  let canceled = $state(0); // the ID of the operation that is being canceled

  const title = $derived(`${WORK[running.Kind]} of “${name}”`);
  const { Phase = "", DoneBytes = 0, TotalBytes = 0 } = $derived(running.Progress ?? ({} as Partial<NonNullable<Running["Progress"]>>));

  async function cancel() {
    try {
      await post(of(database, "operations/kill"), { query: { id: (canceled = running.OperationId) } });
    } catch (e) {
      canceled = 0;
      problem(e, "Couldn't cancel the operation");
    }
  }
</script>

<Note {title}>
  {#if TotalBytes}<progress value={DoneBytes} max={TotalBytes} aria-label="Progress of {title}"></progress>
  {:else}<progress aria-label="Progress of {title}"></progress>{/if}
  <p class="soft small">
    {[Phase, TotalBytes ? `${bytes(DoneBytes)} of ${bytes(TotalBytes)}` : DoneBytes && bytes(DoneBytes)].filter(Boolean).join(": ") ||
      "Starting"}. Running on node
    {running.Node} for {length(now - msOf(running.Started))}.
  </p>
  {#snippet action()}
    {#if running.OperationId}
      {@const isCanceled = canceled === running.OperationId}
      <button class="button" disabled={isCanceled} onclick={cancel}>{isCanceled ? "Canceling…" : "Cancel"}</button>
    {/if}
  {/snippet}
</Note>

<style>
  progress {
    display: block;
    width: 100%;
    accent-color: var(--accent);
  }
</style>
