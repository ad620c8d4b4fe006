<!--
  The backup status of a database in a list: the server's warning, or else when a backup was last
  proven. A backup is proven once a restore drill, which is a test restore, has succeeded. For
  administrators of an enabled database, the text links to its backups.
-->
<script lang="ts">
  import { formatAgo } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { backupWarningLabel, type Database } from "../../lib/state.svelte";

  let { database }: { database: Database } = $props();

  const text = $derived(
    backupWarningLabel(database) ||
      (database.Backup.LastProven
        ? `Proven ${formatAgo(database.Backup.LastProven)}`
        : database.Backup.HasSchedule
          ? "Not proven yet"
          : "No backup"),
  );
</script>

{#if may("admin", database.Name) && !database.Disabled}
  <a class={database.Backup.Warning ? "warning" : "muted"} href={link("backups", {}, database.Name)} title={database.Backup.Warning}>
    {text}
  </a>
{:else}<span class={database.Backup.Warning ? "warning" : "muted"} title={database.Backup.Warning}>{text}</span>{/if}

<style>
  a,
  span {
    white-space: nowrap;
  }
</style>
