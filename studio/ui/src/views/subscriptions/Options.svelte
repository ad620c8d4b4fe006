<!-- Form fields for all options of a subscription except its name and query. -->
<script lang="ts">
  import { get } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Card from "./Card.svelte";
  import DurationInput from "./DurationInput.svelte";
  import type { Draft } from "./draft";

  let { draft = $bindable(), isNew }: { draft: Draft; isNew: boolean } = $props();

  let nodes = $state<string[]>([]); // the tags of the nodes that hold the database

  // tags holds the choices for the preferred node, which the API calls MentorNode. It includes the
  // current choice even if that node is not in `nodes`.
  const tags = $derived([...new Set([...nodes, draft.MentorNode])].filter(Boolean).sort());

  get<{ Nodes: { ClusterTag: string }[] }>("topology", { query: { name: currentRoute.database } }).then(
    ({ Nodes }) => (nodes = Nodes.map((n) => n.ClusterTag)),
    () => {}, // If the request fails, the user can still let the cluster choose the node.
  );
</script>

<Card title="Start and owner">
  <div class="fields">
    <label class="field">
      <span>Start point</span>
      <select class="input" bind:value={draft.start}>
        {#if !isNew}<option value="keep">Current position</option>{/if}
        <option value="beginning">Beginning</option>
        <option value="now">Changes from now on</option>
        <option value="time">A point in time</option>
        <option value="vector">A change vector</option>
      </select>
    </label>
    {#if draft.start === "time"}
      <label class="field">
        <span>Local time</span><input class="input" type="datetime-local" step="1" required bind:value={draft.time} />
      </label>
    {:else if draft.start === "vector"}
      <label class="field">
        <span>Change vector</span><input class="input mono" required pattern=".*\S.*" bind:value={draft.vector} />
      </label>
    {/if}
    <label class="field">
      <span>Preferred node</span>
      <select class="input" bind:value={draft.MentorNode}>
        <option value="">Chosen by the cluster</option>
        {#each tags as tag (tag)}<option>{tag}</option>{/each}
      </select>
    </label>
  </div>
  {#if !isNew && draft.start !== "keep"}
    <p class="warning small">
      Saving moves the position. Workers get the documents after it, even those they had before, and skip the others.
    </p>
  {/if}
  {#if draft.MentorNode}
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={draft.PinToMentorNode} /> Pin the subscription: it stops while this node is away
    </label>
  {/if}
</Card>

<Card title="Delivery">
  <div class="fields">
    <label class="field"><span>Ordering key</span><input class="input mono" placeholder="Document ID" bind:value={draft.OrderBy} /></label>
    <DurationInput label="Visibility timeout" placeholder="None" bind:value={draft.VisibilityTimeout} />
  </div>
  <p class="muted small">
    Documents with the same value in the ordering key, such as <code>Company</code>, are processed in order. A batch that isn't acknowledged
    within the timeout is sent again.
  </p>
  <label class="checkbox-label"><input type="checkbox" bind:checked={draft.Deletes} /> Send deletes too</label>
  <label class="checkbox-label">
    <input type="checkbox" bind:checked={draft.Delayed} /> <span>Delay each document until its <code>@refresh</code> time</span>
  </label>
</Card>

<Card title="Retries">
  <div class="fields">
    <label class="field">
      <span>Tries</span><input class="input" type="number" min="0" placeholder="No limit" bind:value={draft.Retries} />
    </label>
    <DurationInput label="First delay" placeholder="1 s" bind:value={draft.RetryAfter} />
    <DurationInput label="Longest delay" placeholder="15 min" bind:value={draft.RetryAfterMax} />
  </div>
  <p class="muted small">The delay doubles after each failed delivery. After its last try, a document becomes a dead letter.</p>
</Card>

<Card title="Webhook">
  {#if !may("admin")}<p class="muted">Only administrators of the database can set up a webhook.</p>{/if}
  {#if may("admin") || draft.hasWebhook}
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={draft.hasWebhook} /> Send the documents to a URL instead of workers
    </label>
    {#if draft.hasWebhook}
      <label class="field">
        <span>URL</span><input
          class="input"
          type="url"
          required
          placeholder="https://example.com/hooks/orders"
          bind:value={draft.Webhook.Url}
        />
      </label>
      <div class="fields">
        <label class="field">
          <span>Documents per request</span><input class="input" type="number" min="1" placeholder="1" bind:value={draft.Webhook.MaxDocs} />
        </label>
        <DurationInput label="Request timeout" placeholder="30 s" bind:value={draft.Webhook.Timeout} />
      </div>
      <div class="fields">
        <label class="field">
          <span>Secret name</span><input class="input" placeholder="Unsigned" bind:value={draft.Webhook.SecretName} />
        </label>
        <label class="field"><span>Previous secret name</span><input class="input" bind:value={draft.Webhook.PreviousSecretName} /></label>
      </div>
      <p class="muted small">
        Requests are signed with this secret from the secret store, or from the secrets directory of an unsecured server. While you rotate
        it, name the previous one too.
      </p>
    {/if}
  {/if}
</Card>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(150px, 1fr));
    gap: 8px 12px;
  }
  .checkbox-label {
    min-height: 28px;
  }
  p,
  .field + .fields,
  .fields + .fields {
    margin-top: 8px;
  }
</style>
