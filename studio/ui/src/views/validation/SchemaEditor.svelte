<!-- Edits the schema of one collection, proposes one from its documents, and tries it on them. -->
<script lang="ts" module>
  export interface Validator {
    Schema: string;
    Disabled: boolean;
  }
</script>

<script lang="ts">
  import Editor from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { databasePath, post } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { waitForOperation } from "../../lib/notifications.svelte";
  import { currentRoute, link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { loadSchema } from "../schema/schema";
  import { proposeSchema } from "./propose";

  let { collection, validator = $bindable(), remove }: { collection: string; validator: Validator; remove: () => void } = $props();

  const LISTED_DOCUMENTS_MAX = 20;
  const database = currentRoute.database;

  let busy = $state(false);
  let failure = $state.raw<unknown>(null);
  // audit is the latest result, together with the schema to which it applies.
  let audit = $state.raw<{ schema: string; ValidatedCount: number; ErrorCount: number; Errors: Record<string, string> }>();

  async function run(action: () => Promise<void>) {
    busy = true;
    failure = null;
    audit = undefined;
    await action().catch((e) => (failure = e));
    busy = false;
  }

  async function propose() {
    const sample = await loadSchema(database, collection);
    if (!sample.Sampled) throw new Error(`${collection} has no documents yet.`);
    validator.Schema = JSON.stringify(proposeSchema(sample), null, 2);
  }

  async function runAudit() {
    const schema = validator.Schema;
    const body = { Collection: collection, SchemaDefinition: schema, MaxErrorMessages: LISTED_DOCUMENTS_MAX };
    const { OperationId } = await post(databasePath(database, "schema-validation/validate"), { body });
    audit = { ...(await waitForOperation(database, OperationId)), schema };
  }
</script>

<section aria-label={collection}>
  <header>
    <h2>{collection}</h2>
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={() => !validator.Disabled, (enabled) => (validator.Disabled = !enabled)} /> Enabled
    </label>
    {#if may("admin")}
      <button type="button" class="button ml-auto" disabled={busy} onclick={() => run(propose)}>Propose from documents</button>
      <button type="button" class="button" disabled={busy || !validator.Schema} onclick={() => run(runAudit)}>Try on documents</button>
      <button type="button" class="button ghost danger" aria-label="Remove the schema of {collection}" onclick={remove}>Remove</button>
    {/if}
  </header>
  <div class="card schema">
    <Editor
      bind:value={validator.Schema}
      label="Schema of {collection}"
      language="json"
      readonly={!may("admin")}
      hint={'{"required": ["Name"]}'}
    />
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if busy}
    <p class="muted" role="status">Reading documents…</p>
  {:else if audit?.schema === validator.Schema}
    <p role="status" {@attach (element) => void element.scrollIntoView({ block: "center" })}>
      {pluralize(audit.ValidatedCount, "document")} checked, {formatCount(audit.ErrorCount)} invalid.
      {#if audit.ErrorCount > LISTED_DOCUMENTS_MAX}These are the first {LISTED_DOCUMENTS_MAX}.{/if}
    </p>
    {#each Object.entries(audit.Errors) as [id, violations] (id)}
      <div>
        <a href={link("document", { id })}>{id}</a>
        <pre>{violations}</pre>
      </div>
    {/each}
  {/if}
</section>

<style>
  section {
    overflow-wrap: anywhere;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 10px;
  }
  .schema {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    height: 320px;
    padding: 0;
    overflow: hidden;
  }
  pre {
    margin: 0;
    white-space: pre-wrap;
  }
</style>
