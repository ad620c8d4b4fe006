<!--
  The dead letters of a task: the documents or messages that failed, with their error and input. The
  user can retry or discard them.
-->
<script lang="ts" module>
  export interface Letter {
    Id: string;
    Transform: string;
    ChangeVector: string;
    Deleted: boolean;
    Retrying: boolean;
    Step: "Transform" | "Load";
    Error: string;
    Line: number | null;
    Input: string | null;
    FailedAt: string;
  }
</script>

<script lang="ts">
  import { tick, untrack } from "svelte";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { startWithin } from "../../components/Pager.svelte";
  import Problem from "../../components/Problem.svelte";
  import { post } from "../../lib/api";
  import { ago, many, time } from "../../lib/format";
  import { done, problem } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { readable } from "../etl/steps";
  import Card from "../subscriptions/Card.svelte";
  import Message from "../subscriptions/Message.svelte";
  import { route, type Draft } from "./draft.svelte";
  import Stack from "./Stack.svelte";

  let { draft, test }: { draft: Draft; test: (letter: Letter) => void } = $props();

  const PAGE = 20;
  const [path, noun] = untrack(() => draft.kind) === "QueueSink" ? ["queue-sink", "message"] : ["etl", "document"];

  let start = $state(0);
  // no ID means all dead letters
  let asking = $state.raw<{ what: "retry" | "discard"; id?: string } | null>(null);
  let card: Card;

  const name = $derived(draft.name);
  const list = new Polled<{ TotalResults: number; Results: Letter[] }>(
    route(`${path}/dead-letters`),
    () => ({ name, start, pageSize: PAGE }),
    1000,
  );
  const total = $derived(list.value?.TotalResults ?? 0);

  $effect(() => {
    if (list.value) start = startWithin(start, PAGE, total);
  });

  async function act(what: "retry" | "discard", id?: string) {
    const body = id === undefined ? { All: true } : { Ids: [id] };
    const { Count } = await post(route(`admin/${path}/dead-letters/${what}`), { query: { name }, body });
    done(what === "retry" ? `${many(Count, noun)} will be tried again.` : `${many(Count, "dead letter")} discarded.`);
    await list.refresh();
  }

  function close() {
    asking = null;
    void tick().then(() => card?.keepFocus());
  }

  const retry = (id: string) => act("retry", id).then(close, (e) => problem(e, "Couldn't retry"));
</script>

<Stack>
  <Card title={total ? many(total, "dead letter") : "Dead letters"} bind:this={card}>
    {#snippet tools()}
      {#if total && may("admin")}
        <button class="button" onclick={() => (asking = { what: "retry" })}>Retry all</button>
        <button class="button danger" onclick={() => (asking = { what: "discard" })}>Discard all</button>
      {/if}
    {/snippet}
    {#if list.failure}<Problem error={list.failure} />{/if}
    {#if list.value && total === 0}
      <p class="soft">No dead letters. A {noun} that fails is listed here, and the others go on.</p>
    {:else if total && draft.isChanged}<p class="warn">A retry runs the saved script. Save your changes first.</p>{/if}
    <ul>
      {#each list.value?.Results ?? [] as letter (`${letter.Transform} ${letter.Id} ${letter.ChangeVector}`)}
        <li>
          <div class="what">
            {#if noun === "document" && !letter.Deleted}<a href={link("document", { id: letter.Id })}>{letter.Id}</a>{:else}{letter.Id}{/if}
            <div class="soft small" title={time(letter.FailedAt)}>
              {letter.Deleted ? "Deleted, " : ""}{letter.Transform}, {ago(letter.FailedAt, list.seenAt)}
            </div>
            {#if letter.Retrying}<span class="tag">Waits for its retry</span>{/if}
          </div>
          <div class="why">
            <span class="tag bad">{letter.Line ? `Line ${letter.Line}` : letter.Step === "Load" ? "Refused" : "Script"}</span>
            <div>
              <Message text={letter.Error} />
              {#if letter.Input}<details>
                  <summary class="soft">Input</summary>
                  <pre>{readable(letter.Input)}</pre>
                </details>{/if}
            </div>
          </div>
          {#if may("admin")}
            <div>
              <button class="button" aria-label="Dry run of {letter.Id}" onclick={() => test(letter)}>Dry run</button>
              <button class="button bare" aria-label="Retry {letter.Id}" onclick={() => retry(letter.Id)}>Retry</button>
              <button
                class="button bare danger"
                aria-label="Discard {letter.Id}"
                onclick={() => (asking = { what: "discard", id: letter.Id })}
              >
                Discard
              </button>
            </div>
          {/if}
        </li>
      {/each}
    </ul>
    <Pager label="dead letters" {start} size={PAGE} {total} move={(to) => (start = to)} />
  </Card>
</Stack>

{#if asking}
  {@const { what, id } = asking}
  {@const question = `${what === "retry" ? "Retry" : "Discard"} ${many(id === undefined ? total : 1, "dead letter")}`}
  <Confirm title="{question}?" act={question} yes={() => act(what, id)} {close}>
    {#if what === "retry"}<p>The saved script runs on each {noun} again.</p>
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
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  .what {
    flex: 0 1 220px;
  }
  .why {
    display: flex;
    flex: 1 1 280px;
    align-items: baseline;
    gap: 8px;
  }
  .why > div {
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
    background: var(--page);
  }
</style>
