<!--
  The backup status of a database in a list: when a restore drill last proved a backup, or what is
  missing.
-->
<script lang="ts">
  import { formatAgo } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { backupWarningLabel, type Database } from "../../lib/state.svelte";

  let { database: d }: { database: Database } = $props();

  const text = $derived(
    backupWarningLabel(d) ||
      (d.Backup.LastProven ? `Proven ${formatAgo(d.Backup.LastProven)}` : d.Backup.HasSchedule ? "Not proven yet" : "No backup"),
  );
</script>

{#if may("admin", d.Name) && !d.Disabled}
  <a class={d.Backup.Warning ? "warn" : "soft"} href={link("backups", {}, d.Name)} title={d.Backup.Warning}>{text}</a>
{:else}<span class={d.Backup.Warning ? "warn" : "soft"} title={d.Backup.Warning}>{text}</span>{/if}

<style>
  a,
  span {
    white-space: nowrap;
  }
</style>
