<!-- Shows an existing or a new document. Each document gets its own editor instance. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import DocumentEditor from "./DocumentEditor.svelte";
  import NewDocument from "./NewDocument.svelte";

  // In the URL, "id" alone opens an existing document. "new" creates a document in the collection
  // that it names, where "@empty" means no collection. For a new document, "id" is the initial ID,
  // and "like" is the ID of a document to clone.
  const { id = "", new: collection = "", like = "" } = $derived(currentRoute.query);
</script>

{#key `${id}\n${collection}\n${like}`}
  {#if id && (!collection || !may("write"))}
    <DocumentEditor {id} />
  {:else if may("write")}
    <NewDocument collection={collection || "@empty"} cloneFrom={like} {id} />
  {:else}
    <ErrorMessage error="Creating a document requires read-write access to {currentRoute.database}. Ask an operator for access." />
  {/if}
{/key}
