<!-- A paginated list of the failed documents of one kind, which the user can retry or discard. -->
<script lang="ts">
  import { tick } from "svelte";
  import { SvelteSet } from "svelte/reactivity";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { startWithin } from "../../components/Pager.svelte";
  import Problem from "../../components/Problem.svelte";
  import { ago, count, instant, many, time } from "../../lib/format";
  import { done, problem } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Message from "./Message.svelte";
  import { changeFailures } from "./actions";
  import { route, seconds } from "./subscriptions";

  let {
    name,
    kind,
    changed,
    settled,
  }: {
    name: string;
    kind: "Dead" | "Retrying";
    changed: () => Promise<void>;
    settled: () => void; // called when an action has finished, which may have removed its button
  } = $props();

  interface Failure {
    Id: string;
    ChangeVector: string;
    Tries: number;
    Error: string;
    FailedAt: string;
    NextTry: string | null;
  }

  const PAGE = 20;

  let start = $state(0);
  let busy = $state(false);
  // null for ids means all documents
  let asking = $state.raw<{ what: "retry" | "discard"; ids: string[] | null } | null>(null);

  // The prop is invalidated by every status response for the subscription. This derived value
  // changes only when the name does.
  const subscription = $derived(name);
  const list = new Polled<{ TotalResults: number; Results: Failure[] }>(
    route("dead-letters"),
    () => ({ name: subscription, state: kind, start, pageSize: PAGE }),
    1000,
  );
  const marked = new SvelteSet<string>();

  const rows = $derived(list.value?.Results ?? []);
  const total = $derived(list.value?.TotalResults ?? 0);
  // only rows on the current page
  const chosen = $derived([...new Set(rows.map((f) => f.Id))].filter((id) => marked.has(id)));
  const noun = $derived(kind === "Dead" ? "dead letter" : "waiting document");

  $effect(() => {
    if (list.value) start = startWithin(start, PAGE, total);
  });

  const mark = (ids: string[], on: boolean) => ids.forEach((id) => (on ? marked.add(id) : marked.delete(id)));

  async function act(what: "retry" | "discard", ids: string[] | null) {
    const n = await changeFailures(name, what, ids ?? kind);
    done(what === "retry" ? `${many(n, "document")} will be sent again.` : `${many(n, noun)} discarded.`);
    marked.clear();
    await Promise.all([list.refresh(), changed()]);
  }

  async function retry(ids: string[]) {
    if (busy) return;
    busy = true;
    await act("retry", ids).catch((e) => problem(e, "Couldn't retry"));
    busy = false;
    close();
  }

  function close() {
    asking = null;
    void tick().then(settled);
  }

  function due(at: string) {
    const left = Math.ceil((instant(at) - list.seenAt) / 1000);
    return left > 0 ? `next in ${seconds(left)}` : "due now";
  }
</script>

{#if list.failure}<Problem error={list.failure} />{/if}
{#if list.value && total === 0}
  <p class="soft">
    {kind === "Dead" ? "No dead letters. A document becomes one when its last try fails." : "No documents are waiting for a retry."}
  </p>
{:else if list.value}
  {#if may("write")}
    <div class="tools">
      {#if chosen.length}
        <button class="button" onclick={() => retry(chosen)}>Retry {count(chosen.length)} selected</button>
        <button class="button danger" onclick={() => (asking = { what: "discard", ids: chosen })}>
          Discard {count(chosen.length)} selected
        </button>
      {:else}
        <button class="button" onclick={() => (asking = { what: "retry", ids: null })}>Retry all</button>
        <button class="button danger" onclick={() => (asking = { what: "discard", ids: null })}>Discard all</button>
      {/if}
    </div>
  {/if}
  <div class="sideways">
    <table class="plain">
      <thead>
        <tr>
          {#if may("write")}
            <th class="box">
              <input
                type="checkbox"
                aria-label="Select all on this page"
                checked={rows.every((f) => marked.has(f.Id))}
                indeterminate={chosen.length > 0 && !rows.every((f) => marked.has(f.Id))}
                onchange={(e) =>
                  mark(
                    rows.map((f) => f.Id),
                    e.currentTarget.checked,
                  )}
              />
            </th>
          {/if}
          <th>Document</th><th>Error</th><th><span class="hidden-text">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        <!--
          Several revisions of one document may have failed, so the key includes the change vector.
        -->
        {#each rows as f (`${f.Id} ${f.ChangeVector}`)}
          <tr>
            {#if may("write")}
              <td class="box">
                <input
                  type="checkbox"
                  aria-label="Select {f.Id}"
                  checked={marked.has(f.Id)}
                  onchange={(e) => mark([f.Id], e.currentTarget.checked)}
                />
              </td>
            {/if}
            <td><a href={link("document", { id: f.Id })}>{f.Id}</a></td>
            <td class="error">
              <Message text={f.Error} />
              <div class="soft small" title="Last failed at {time(f.FailedAt)}">
                {many(f.Tries, "try", "tries")}, last {ago(f.FailedAt, list.seenAt)}{kind === "Retrying" && f.NextTry
                  ? `, ${due(f.NextTry)}`
                  : ""}
              </div>
            </td>
            <td class="buttons">
              {#if may("write")}<button class="button bare" aria-label="Retry {f.Id}" onclick={() => retry([f.Id])}>Retry</button>{/if}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  <Pager label="{noun}s" {start} size={PAGE} {total} move={(to) => (start = to)} />
{/if}

{#if asking}
  {@const { what, ids } = asking}
  {@const question = `${what === "retry" ? "Retry" : "Discard"} ${many(ids?.length ?? total, noun)}`}
  <Confirm title="{question}?" act={question} yes={() => act(what, ids)} {close}>
    {#if what === "retry"}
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
  table.plain .box {
    width: 24px;
    padding-right: 0;
  }
  .error {
    width: 60%;
    min-width: 110px;
  }
</style>
