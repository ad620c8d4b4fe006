<!--
  The editor for the query and options of a subscription, with a preview of what workers would
  receive.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Editor, { type ErrorMarker } from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { completeSubscription } from "../../editor/rql-complete";
  import { post, put } from "../../lib/api";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { navigate, guardUnsaved, link } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import Options from "./Options.svelte";
  import SubscriptionTest from "./SubscriptionTest.svelte";
  import { changedProperties, toDraft } from "./draft";
  import { mayChange, subscriptionsPath, type Definition } from "./subscriptions";

  // The subscription to edit; missing for a new one.
  let { saved }: { saved?: Definition } = $props();

  const original = toDraft(untrack(() => saved));
  let draft = $state(structuredClone(original));
  let failure = $state.raw<unknown>(null); // the error of the last save
  // The server's last errors, and the query that caused them.
  let queryErrors = $state.raw({ query: "", messages: [] as string[] });
  let busy = $state(false);
  let form: HTMLFormElement;
  let test: SubscriptionTest;

  const changes = $derived(changedProperties(draft, original));
  const isChanged = $derived(Object.keys(changes).length > 0);
  const canSave = $derived(mayChange(saved) && isChanged && draft.Query.trim() !== "");

  // markers holds the positions that the messages in queryErrors name, without duplicates. They
  // apply only until the user edits the query.
  const markers = $derived.by((): ErrorMarker[] => {
    if (queryErrors.query !== draft.Query) return [];
    const positions = queryErrors.messages.map((text) => /line (\d+), column (\d+):? *(.*)/.exec(text)).filter((match) => match !== null);
    return [
      ...new Map(
        positions.map(([text, line, column, message]) => [text, { line: +line!, column: +column!, message: message || text }]),
      ).values(),
    ];
  });

  guardUnsaved(() => mayChange(saved) && isChanged);
  $effect(() =>
    mayChange(saved)
      ? registerShortcuts({ keys: "mod+s", description: "Save the subscription", run: () => form.requestSubmit() })
      : undefined,
  );

  async function save() {
    if (busy || !canSave) return;
    const { Name, Query } = draft;
    busy = true;
    failure = null;
    try {
      if (saved) await post(subscriptionsPath("update"), { body: { ...changes, Id: saved.SubscriptionId } });
      else await put(subscriptionsPath(), { body: changes });
      notifySuccess(`${Name} saved.`);
      guardUnsaved(undefined);
      navigate(link("subscription", { name: Name }));
    } catch (e) {
      failure = e;
      queryErrors = { query: Query, messages: [(e as Error).message] };
    }
    busy = false;
  }
</script>

<div class="view">
  <div class="toolbar">
    <span class="breadcrumb">
      <a href={link("subscriptions")}>Subscriptions</a> <span class="muted">/</span>
      {#if saved}<a href={link("subscription", { name: saved.SubscriptionName })}>{saved.SubscriptionName}</a>{:else}<b>
          New subscription
        </b>{/if}
    </span>
    {#if mayChange(saved)}
      <span class="ml-auto muted small">{saved && isChanged ? "Connected workers reconnect when you save" : ""}</span>
      <button class="button primary" form="subscription" disabled={busy || !canSave}>Save</button>
    {:else}<span class="ml-auto tag" title="You can test changes, but not save them">Read-only</span>{/if}
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body">
    <div class="columns">
      <div class="stack">
        <Card title="Query">
          <div class="code">
            <Editor
              label="Query"
              language="rql"
              bind:value={draft.Query}
              {markers}
              complete={completeSubscription}
              submit={() => test.run()}
              hint="from Orders as o where o.Freight > 100 select {'{'} Company: o.Company {'}'}"
            />
          </div>
          <p class="muted small">
            Use <code>from</code>, <code>where</code>, <code>select</code>, <code>include</code> and <code>declare function</code>.
            Conditions are RQL or JavaScript. For revisions, write <code>from Orders (Revisions = true)</code>.
          </p>
        </Card>
        <SubscriptionTest
          {draft}
          position={saved?.ChangeVectorForNextBatchStartingPoint}
          onResult={(query, messages) => {
            queryErrors = { query, messages };
            failure = null;
          }}
          bind:this={test}
        />
      </div>
      <form id="subscription" bind:this={form} onsubmit={(e) => (e.preventDefault(), save())}>
        <fieldset class="stack" disabled={!mayChange(saved)}>
          <section class="card">
            <label class="field">
              <span>Name</span><input
                class="input"
                required
                pattern=".*\S.*"
                placeholder="New orders"
                autocomplete="off"
                bind:value={draft.Name}
              />
            </label>
            {#if saved && draft.Name !== original.Name}<p class="warning small">Workers connect by name. Give them the new one.</p>{/if}
          </section>
          <Options bind:draft isNew={!saved} />
        </fieldset>
      </form>
    </div>
  </div>
</div>

<style>
  .breadcrumb {
    min-width: 0;
    overflow-wrap: anywhere;
  }
  .columns {
    display: grid;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    gap: 12px;
    align-items: start;
  }
  .stack {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  .code {
    height: 220px;
    min-height: 60px;
    overflow: hidden;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    resize: vertical;
  }
  p {
    margin-top: 8px;
  }
  @media (max-width: 1000px) {
    .columns {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
