<!-- A paginated list of the failed documents of one kind, which the user can retry or discard. -->
<script lang="ts">
  import { tick } from "svelte";
  import { SvelteSet } from "svelte/reactivity";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { formatAgo, formatCount, parseTimestamp, pluralize, formatTime } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import CollapsibleError from "./CollapsibleError.svelte";
  import { retryOrDiscard } from "./actions";
  import { subscriptionsPath, formatSeconds } from "./subscriptions";

  let {
    name,
    kind,
    onChange,
    onActionDone,
  }: {
    name: string; // the name of the subscription
    kind: "Dead" | "Retrying"; // dead letters, or documents that are waiting for a retry
    onChange: () => Promise<void>; // called after a retry or discard, to reload the subscription
    onActionDone: () => void; // called when an action has finished, which may have removed its button
  } = $props();

  interface Failure {
    Id: string;
    ChangeVector: string;
    Tries: number;
    Error: string;
    FailedAt: string;
    NextTry: string | null;
  }

  const PAGE_SIZE = 20;

  let start = $state(0);
  let busy = $state(false);
  // dialog describes the open confirmation dialog. If ids is null, the action applies to all failed
  // documents of this kind.
  let dialog = $state.raw<{ action: "retry" | "discard"; ids: string[] | null } | null>(null);

  // PolledResource repeats its request whenever state that its query reads is invalidated. The
  // `name` prop is invalidated by every status response for the subscription, even if it is
  // unchanged, whereas stableName changes only when the name does.
  const stableName = $derived(name);
  const polled = new PolledResource<{ TotalResults: number; Results: Failure[] }>(
    subscriptionsPath("dead-letters"),
    () => ({ name: stableName, state: kind, start, pageSize: PAGE_SIZE }),
    1000,
  );
  const checked = new SvelteSet<string>();

  const rows = $derived(polled.value?.Results ?? []);
  const total = $derived(polled.value?.TotalResults ?? 0);
  // selected holds the checked IDs that are on the current page. Actions apply only to these.
  const selected = $derived([...new Set(rows.map((failure) => failure.Id))].filter((id) => checked.has(id)));
  const noun = $derived(kind === "Dead" ? "dead letter" : "waiting document");

  $effect(() => {
    if (polled.value) start = clampPageStart(start, PAGE_SIZE, total);
  });

  const setChecked = (ids: string[], isChecked: boolean) => ids.forEach((id) => (isChecked ? checked.add(id) : checked.delete(id)));

  async function applyAction(action: "retry" | "discard", ids: string[] | null) {
    const n = await retryOrDiscard(name, action, ids ?? kind);
    notifySuccess(action === "retry" ? `${pluralize(n, "document")} will be sent again.` : `${pluralize(n, noun)} discarded.`);
    checked.clear();
    await Promise.all([polled.refresh(), onChange()]);
  }

  async function retry(ids: string[]) {
    if (busy) return;
    busy = true;
    await applyAction("retry", ids).catch((e) => notifyError(e, "Couldn't retry"));
    busy = false;
    close();
  }

  // close ends an action: it closes the dialog, if one is open, and calls onActionDone once the
  // page has been updated.
  function close() {
    dialog = null;
    void tick().then(onActionDone);
  }

  function formatDue(at: string) {
    const secondsLeft = Math.ceil((parseTimestamp(at) - polled.receivedAt) / 1000);
    return secondsLeft > 0 ? `next in ${formatSeconds(secondsLeft)}` : "due now";
  }
</script>

{#if polled.failure}<ErrorMessage error={polled.failure} />{/if}
{#if polled.value && total === 0}
  <p class="muted">
    {kind === "Dead" ? "No dead letters. A document becomes one when its last try fails." : "No documents are waiting for a retry."}
  </p>
{:else if polled.value}
  {#if may("write")}
    <div class="tools">
      {#if selected.length}
        <button class="button" onclick={() => retry(selected)}>Retry {formatCount(selected.length)} selected</button>
        <button class="button danger" onclick={() => (dialog = { action: "discard", ids: selected })}>
          Discard {formatCount(selected.length)} selected
        </button>
      {:else}
        <button class="button" onclick={() => (dialog = { action: "retry", ids: null })}>Retry all</button>
        <button class="button danger" onclick={() => (dialog = { action: "discard", ids: null })}>Discard all</button>
      {/if}
    </div>
  {/if}
  <div class="scroll-x">
    <table class="data-table">
      <thead>
        <tr>
          {#if may("write")}
            <th class="checkbox-cell">
              <input
                type="checkbox"
                aria-label="Select all on this page"
                checked={rows.every((failure) => checked.has(failure.Id))}
                indeterminate={selected.length > 0 && !rows.every((failure) => checked.has(failure.Id))}
                onchange={(e) =>
                  setChecked(
                    rows.map((failure) => failure.Id),
                    e.currentTarget.checked,
                  )}
              />
            </th>
          {/if}
          <th>Document</th><th>Error</th><th><span class="visually-hidden">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        <!--
          Several revisions of one document may have failed, so the key includes the change vector.
        -->
        {#each rows as failure (`${failure.Id} ${failure.ChangeVector}`)}
          <tr>
            {#if may("write")}
              <td class="checkbox-cell">
                <input
                  type="checkbox"
                  aria-label="Select {failure.Id}"
                  checked={checked.has(failure.Id)}
                  onchange={(e) => setChecked([failure.Id], e.currentTarget.checked)}
                />
              </td>
            {/if}
            <td><a href={link("document", { id: failure.Id })}>{failure.Id}</a></td>
            <td class="error-cell">
              <CollapsibleError text={failure.Error} />
              <div class="muted small" title="Last failed at {formatTime(failure.FailedAt)}">
                {pluralize(failure.Tries, "try", "tries")}, last {formatAgo(failure.FailedAt, polled.receivedAt)}{kind === "Retrying" &&
                failure.NextTry
                  ? `, ${formatDue(failure.NextTry)}`
                  : ""}
              </div>
            </td>
            <td class="row-actions">
              {#if may("write")}<button class="button ghost" aria-label="Retry {failure.Id}" onclick={() => retry([failure.Id])}>
                  Retry
                </button>{/if}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  <Pager label="{noun}s" {start} size={PAGE_SIZE} {total} onMove={(to) => (start = to)} />
{/if}

{#if dialog}
  {const { action, ids } = $derived(dialog)}
  {const question = $derived(`${action === "retry" ? "Retry" : "Discard"} ${pluralize(ids?.length ?? total, noun)}`)}
  <Confirm title="{question}?" confirmLabel={question} onConfirm={() => applyAction(action, ids)} {close}>
    {#if action === "retry"}
      <p>Workers get each document again, as it is now.</p>
    {:else}
      <p>The documents stay in the database, but workers don't get them again until they change.</p>
    {/if}
  </Confirm>
{/if}

<style>
  .tools {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
    margin: 4px 0;
  }
  table.data-table .checkbox-cell {
    width: 24px;
    padding-right: 0;
  }
  .error-cell {
    width: 60%;
    min-width: 110px;
  }
</style>
