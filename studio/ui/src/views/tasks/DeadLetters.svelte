<!--
  The dead letters of a task: the documents or messages that failed, with their error and input. The
  user can retry or discard them.
-->
<script lang="ts" module>
  export interface DeadLetter {
    Id: string; // the ID of the document or message
    Transform: string; // the name of the script
    ChangeVector: string;
    Deleted: boolean; // the change that failed was the deletion of the document
    Retrying: boolean; // the entry is waiting for a retry
    Step: "Transform" | "Load"; // the script failed, or its output was refused
    Error: string;
    Line: number | null; // the line of the error in the script
    Input: string | null; // the input of the script
    FailedAt: string;
  }
</script>

<script lang="ts">
  import { tick, untrack } from "svelte";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { post } from "../../lib/api";
  import { formatAgo, pluralize, formatTime } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { formatIfJson } from "../etl/steps";
  import Card from "../subscriptions/Card.svelte";
  import CollapsibleError from "../subscriptions/CollapsibleError.svelte";
  import { apiPath, type Draft } from "./draft.svelte";
  import CardStack from "./CardStack.svelte";

  // test starts a dry run of the script on a dead letter.
  let { draft, test }: { draft: Draft; test?: (deadLetter: DeadLetter) => void } = $props();

  const PAGE_SIZE = 20;
  const [path, noun] = untrack(() => draft.kind) === "QueueSink" ? ["queue-sink", "message"] : ["etl", "document"];

  let start = $state(0);
  // dialog describes the open confirmation dialog. Without an ID, the action applies to all dead
  // letters.
  let dialog = $state.raw<{ action: "retry" | "discard"; id?: string } | null>(null);
  let card: Card;

  const name = $derived(draft.name);
  const polled = new PolledResource<{ TotalResults: number; Results: DeadLetter[] }>(
    apiPath(`${path}/dead-letters`),
    () => ({ name, start, pageSize: PAGE_SIZE }),
    1000,
  );
  const total = $derived(polled.value?.TotalResults ?? 0);

  $effect(() => {
    if (polled.value) start = clampPageStart(start, PAGE_SIZE, total);
  });

  async function applyAction(action: "retry" | "discard", id?: string) {
    const body = id === undefined ? { All: true } : { Ids: [id] };
    const { Count } = await post(apiPath(`admin/${path}/dead-letters/${action}`), { query: { name }, body });
    notifySuccess(action === "retry" ? `${pluralize(Count, noun)} will be tried again.` : `${pluralize(Count, "dead letter")} discarded.`);
    await polled.refresh();
  }

  // close ends an action: it closes the dialog, if one is open, and keeps the keyboard focus in the
  // card.
  function close() {
    dialog = null;
    void tick().then(() => card?.keepFocus());
  }

  const retry = (id: string) => applyAction("retry", id).then(close, (e) => notifyError(e, "Couldn't retry"));
</script>

<CardStack>
  <Card title={total ? pluralize(total, "dead letter") : "Dead letters"} bind:this={card}>
    {#snippet tools()}
      {#if total && may("admin")}
        <button class="button" onclick={() => (dialog = { action: "retry" })}>Retry all</button>
        <button class="button danger" onclick={() => (dialog = { action: "discard" })}>Discard all</button>
      {/if}
    {/snippet}
    {#if polled.failure}<ErrorMessage error={polled.failure} />{/if}
    {#if polled.value && total === 0}
      <p class="muted">No dead letters. A {noun} that fails is listed here, and processing continues with the others.</p>
    {:else if total && draft.isChanged}<p class="warning">A retry runs the saved script. Save your changes first.</p>{/if}
    <ul>
      {#each polled.value?.Results ?? [] as deadLetter (`${deadLetter.Transform} ${deadLetter.Id} ${deadLetter.ChangeVector}`)}
        <li>
          <div class="item-id">
            {#if noun === "document" && !deadLetter.Deleted}<a href={link("document", { id: deadLetter.Id })}>
                {deadLetter.Id}
              </a>{:else}{deadLetter.Id}{/if}
            <div class="muted small" title={formatTime(deadLetter.FailedAt)}>
              {deadLetter.Deleted ? "Deleted, " : ""}{deadLetter.Transform}, {formatAgo(deadLetter.FailedAt, polled.receivedAt)}
            </div>
            {#if deadLetter.Retrying}<span class="tag">Waits for its retry</span>{/if}
          </div>
          <div class="reason">
            <span class="tag error">{deadLetter.Line ? `Line ${deadLetter.Line}` : deadLetter.Step === "Load" ? "Refused" : "Script"}</span>
            <div>
              <CollapsibleError text={deadLetter.Error} />
              {#if deadLetter.Input}<details>
                  <summary class="muted">Input</summary>
                  <pre>{formatIfJson(deadLetter.Input)}</pre>
                </details>{/if}
            </div>
          </div>
          {#if may("admin")}
            <div>
              {#if test}<button class="button" aria-label="Dry run of {deadLetter.Id}" onclick={() => test(deadLetter)}>
                  Dry run
                </button>{/if}
              <button class="button ghost" aria-label="Retry {deadLetter.Id}" onclick={() => retry(deadLetter.Id)}>Retry</button>
              <button
                class="button ghost danger"
                aria-label="Discard {deadLetter.Id}"
                onclick={() => (dialog = { action: "discard", id: deadLetter.Id })}
              >
                Discard
              </button>
            </div>
          {/if}
        </li>
      {/each}
    </ul>
    <Pager label="dead letters" {start} size={PAGE_SIZE} {total} onMove={(to) => (start = to)} />
  </Card>
</CardStack>

{#if dialog}
  {const { action, id } = $derived(dialog)}
  {const question = $derived(`${action === "retry" ? "Retry" : "Discard"} ${pluralize(id === undefined ? total : 1, "dead letter")}`)}
  <Confirm title="{question}?" confirmLabel={question} onConfirm={() => applyAction(action, id)} {close}>
    {#if action === "retry"}<p>The saved script runs on each {noun} again.</p>
    {:else if noun === "message"}<p>The broker doesn't deliver these messages again, so they are lost.</p>
    {:else}<p>The documents stay in the database, but aren't sent again until they change.</p>{/if}
  </Confirm>
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 4px 16px;
    padding: 8px 0;
    border-top: 1px solid var(--border);
    overflow-wrap: anywhere;
  }
  .item-id {
    flex: 0 1 220px;
  }
  .reason {
    display: flex;
    flex: 1 1 280px;
    align-items: baseline;
    gap: 8px;
  }
  .reason > div {
    flex: 1;
  }
  summary {
    width: fit-content;
    min-height: 24px;
    cursor: pointer;
  }
  pre {
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--page-bg);
  }
</style>
