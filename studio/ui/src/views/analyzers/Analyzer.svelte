<!-- Opens the editor for the analyzer named in the URL, or for a new one. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { loadAnalyzers, sameName } from "./analyzers";
  import AnalyzerEditor from "./AnalyzerEditor.svelte";

  const name = $derived(currentRoute.query.name ?? "");
  // loading is the promise of all analyzers. "void name" makes it depend on the name, so that the
  // list is loaded again when the URL names another analyzer, such as one that was just created.
  const loading = $derived((void name, loadAnalyzers(currentRoute.database)));
</script>

{#await loading then analyzers}
  {const analyzer = $derived(analyzers.find((a) => sameName(a.Name, name)))}
  {#if name && !analyzer}
    <p class="body">There is no analyzer “{name}”. <a href={link("analyzers")}>Go to analyzers</a></p>
  {:else}
    {#key analyzers}<AnalyzerEditor {analyzer} all={analyzers} />{/key}
  {/if}
{:catch e}
  <ErrorMessage error={e} />
{/await}
