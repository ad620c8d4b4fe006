<!--
  The debug package, an archive for remote troubleshooting: a list of its contents, and the download
  link.
-->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";

  import CheckboxList, { formatNameList, parseNameList } from "../../components/CheckboxList.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { apiUrl, get, isAborted, databasePath } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { server } from "../../lib/state.svelte";
  import { countNodes } from "../databases/replicas";

  interface ArchiveFile {
    Name: string;
    Holds: string; // a description of the file's contents
  }

  let files = $state.raw<ArchiveFile[] | null>(null);
  let failure = $state<unknown>(null);

  const databaseOptions = $derived((server.databases ?? []).filter((d) => !d.Disabled).map((d) => ({ name: d.Name, title: d.Name })));
  const selected = $derived(parseNameList(currentRoute.query.databases)); // empty means all databases
  let nodeCount = $state(1);
  if (may("operator"))
    countNodes().then(
      (count) => (nodeCount = count),
      (e) => (failure = e),
    );
  const offersCluster = $derived(!currentRoute.database && nodeCount > 1);
  // Inside a database, the view offers that database's package. Otherwise it offers the server's.
  const archiveUrl = $derived(
    currentRoute.database
      ? apiUrl(databasePath(currentRoute.database, "debug/info-package")).href
      : apiUrl("admin/debug/info-package", { database: selected }).href,
  );

  $effect(() => {
    const controller = new AbortController();
    failure = null;
    // With the list parameter, the server returns a list of the archive's files instead of the
    // archive.
    get<{ Files: ArchiveFile[] }>(archiveUrl, { query: { list: true }, signal: controller.signal }).then(
      ({ Files }) => (files = Files),
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });
</script>

<div class="view">
  <div class="body">
    <div class="text">
      <p>
        Send this archive to whoever is helping you troubleshoot. It contains no documents or secrets, but may include index names and
        document IDs.
        {#if currentRoute.database && may("operator")}<a href={link("debug-package", {}, "")}>The server's debug package</a> also includes logs
          and memory details, and can cover all nodes.{/if}
      </p>
      {#if !currentRoute.database && databaseOptions.length > 1}
        <CheckboxList
          title="Databases"
          allLabel="All databases"
          names={databaseOptions}
          {selected}
          onChange={(selected) => setQuery({ databases: formatNameList(selected) })}
        />
      {/if}
      <div class="downloads">
        {#if offersCluster}
          <a class="button primary" href={apiUrl("admin/debug/cluster-info-package", { database: selected }).href} download>
            <Download size={15} /> Download for all {nodeCount} nodes
          </a>
          <a class="button" href={archiveUrl} download>Only node {server.node}</a>
        {:else}
          <a class="button primary" href={archiveUrl} download><Download size={15} /> Download</a>
        {/if}
      </div>
      {#if offersCluster}<p class="muted">
          Each node gets a folder with the files below. For a node that doesn't respond, it has the error and the node's last report.
        </p>{/if}
    </div>
    {#if failure}<ErrorMessage error={failure} />{/if}
    {#if files}
      <table class="data-table">
        <thead><tr><th>{pluralize(files.length, "file")}</th><th>Contents</th></tr></thead>
        <tbody>
          {#each files as file (file.Name)}<tr><td class="mono">{file.Name}</td><td>{file.Holds}</td></tr>{/each}
        </tbody>
      </table>
    {/if}
  </div>
</div>

<style>
  .text {
    display: grid;
    gap: 14px;
    max-width: 640px;
    margin-bottom: 20px;
  }
  .downloads {
    display: flex;
    flex-wrap: wrap;
    gap: 6px;
  }
  .data-table {
    max-width: 860px;
  }
</style>
