<!--
  The debug package, an archive for remote troubleshooting: a list of its contents, and the download
  link.
-->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";

  import Names, { list, listed } from "../../components/Names.svelte";
  import Problem from "../../components/Problem.svelte";
  import { address, get, isAborted, of } from "../../lib/api";
  import { many } from "../../lib/format";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { server } from "../../lib/state.svelte";

  interface File {
    Name: string;
    Holds: string;
  }

  let files = $state.raw<File[] | null>(null);
  let failure = $state<unknown>(null);

  const names = $derived((server.databases ?? []).filter((d) => !d.Disabled).map((d) => ({ name: d.Name, title: d.Name })));
  const chosen = $derived(listed(place.query.databases)); // empty means all databases
  const archive = $derived(
    place.database
      ? address(of(place.database, "debug/info-package")).href
      : address("admin/debug/info-package", { database: chosen }).href,
  );

  $effect(() => {
    const stop = new AbortController();
    failure = null;
    get<{ Files: File[] }>(archive, { query: { list: true }, signal: stop.signal }).then(
      ({ Files }) => (files = Files),
      (e) => isAborted(e) || (failure = e),
    );
    return () => stop.abort();
  });
</script>

<div class="view">
  <div class="body">
    <div class="text">
      <p>
        Send this archive to whoever is helping you troubleshoot. It contains no documents or secrets, but may include index names and
        document IDs.
        {#if place.database && may("operator")}<a href={link("debug-package", {}, "")}>The server's debug package</a> also includes logs and memory
          details.{/if}
      </p>
      {#if !place.database && names.length > 1}
        <Names title="Databases" all="All databases" {names} {chosen} choose={(chosen) => setQuery({ databases: list(chosen) })} />
      {/if}
      <div><a class="button main" href={archive} download><Download size={15} /> Download</a></div>
    </div>
    {#if failure}<Problem error={failure} />{/if}
    {#if files}
      <table class="plain">
        <thead><tr><th>{many(files.length, "file")}</th><th>Contents</th></tr></thead>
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
  .plain {
    max-width: 860px;
  }
</style>
