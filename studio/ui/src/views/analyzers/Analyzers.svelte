<!-- Lists the custom analyzers available to a database: its own and the server-wide ones. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { loadAnalyzers, mayChange, describeSteps, type Analyzer } from "./analyzers";
  import DeleteAnalyzer from "./DeleteAnalyzer.svelte";

  let list = $state.raw<Analyzer[] | null>(null);
  let deleting = $state.raw<Analyzer | null>(null);
  let failure = $state<unknown>(null);

  const load = () =>
    loadAnalyzers(currentRoute.database).then(
      (found) => ([list, failure] = [found, null]),
      (e) => (failure = e),
    );
  void load();
</script>

<div class="view">
  <div class="bar">
    {#if may("admin")}
      <a class="button main" href={link("analyzer")}><Plus size={14} /> New analyzer</a>
    {:else}
      <a class="button" href={link("analyzer")}>Test an analyzer</a>
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={load} />{/if}
  {#if list?.length}
    <div class="body tight">
      <table class="plain">
        <thead>
          <tr><th>Name</th><th>Defined for</th><th>Steps</th><th>Used by</th><th><span class="hidden-text">Delete</span></th></tr>
        </thead>
        <tbody>
          {#each list as a (a.Name)}
            <tr>
              <td><a href={link("analyzer", { name: a.Name })}><b>{a.Name}</b></a></td>
              <td>{a.ServerWide ? "All databases" : "This database"}</td>
              <td>{describeSteps(a.Code)}</td>
              <td>
                {#each a.indexes as name, i (name)}{i ? ", " : ""}<a href={link("index", { name })}>{name}</a>{:else}<span class="soft">
                    No index
                  </span>{/each}
              </td>
              <td class="buttons">
                {#if mayChange(a)}<button class="button bare danger" aria-label="Delete {a.Name}" onclick={() => (deleting = a)}>
                    Delete
                  </button>{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else if list}
    <p class="body">
      No custom analyzers yet. An analyzer splits text into the terms that full-text search finds. Define one when you need other stop
      words, stemming, or a search that ignores accents.
    </p>
  {/if}
</div>

{#if deleting}<DeleteAnalyzer analyzer={deleting} onDeleted={load} close={() => (deleting = null)} />{/if}
