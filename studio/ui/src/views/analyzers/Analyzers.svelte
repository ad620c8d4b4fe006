<!-- Lists the custom analyzers available to a database: its own and the server-wide ones. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { loadAnalyzers, mayChange, describeSteps, type Analyzer } from "./analyzers";
  import DeleteAnalyzer from "./DeleteAnalyzer.svelte";

  let analyzers = $state.raw<Analyzer[] | null>(null);
  let deleting = $state.raw<Analyzer | null>(null);
  let failure = $state<unknown>(null);

  const load = () =>
    loadAnalyzers(currentRoute.database).then(
      (loaded) => ([analyzers, failure] = [loaded, null]),
      (e) => (failure = e),
    );
  void load();
</script>

<div class="view">
  <div class="toolbar">
    {#if may("admin")}
      <a class="button primary" href={link("analyzer")}><Plus size={14} /> New analyzer</a>
    {:else}
      <a class="button" href={link("analyzer")}>Test an analyzer</a>
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={load} />{/if}
  {#if analyzers?.length}
    <div class="body no-padding">
      <table class="data-table">
        <thead>
          <tr><th>Name</th><th>Defined for</th><th>Steps</th><th>Used by</th><th><span class="visually-hidden">Delete</span></th></tr>
        </thead>
        <tbody>
          {#each analyzers as analyzer (analyzer.Name)}
            <tr>
              <td><a href={link("analyzer", { name: analyzer.Name })}><b>{analyzer.Name}</b></a></td>
              <td>{analyzer.ServerWide ? "All databases" : "This database"}</td>
              <td>{describeSteps(analyzer.Code)}</td>
              <td>
                {#each analyzer.indexes as name, i (name)}{i ? ", " : ""}<a href={link("index", { name })}>{name}</a>{:else}<span
                    class="muted"
                  >
                    No index
                  </span>{/each}
              </td>
              <td class="row-actions">
                {#if mayChange(analyzer)}<button
                    class="button ghost danger"
                    aria-label="Delete {analyzer.Name}"
                    onclick={() => (deleting = analyzer)}
                  >
                    Delete
                  </button>{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else if analyzers}
    <p class="body">
      No custom analyzers yet. An analyzer splits text into the terms that full-text search finds. Define one when you need other stop
      words, stemming, or a search that ignores accents.
    </p>
  {/if}
</div>

{#if deleting}<DeleteAnalyzer analyzer={deleting} onDeleted={load} close={() => (deleting = null)} />{/if}
