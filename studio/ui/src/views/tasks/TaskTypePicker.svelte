<!-- Lists the task types that the user may create, each as a link to its editor. -->
<script lang="ts">
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { TASK_KINDS } from "./kinds";

  // EDITORS holds the path of the editor for the task types whose view (TaskKind.view) is not their
  // editor.
  const EDITORS: Record<string, string> = { Subscription: "subscription-editor", Backup: "backup-schedule" };

  // Only the types with a description are created here (see TaskKind.description).
  const offered = $derived(
    Object.entries(TASK_KINDS).filter(([type, k]) => k.description && may(type === "Subscription" ? "write" : "admin")),
  );
</script>

<ul>
  {#each offered as [type, kind] (type)}
    <li>
      <a href={EDITORS[type] ? link(EDITORS[type]) : link(kind.view, { type })}>
        <kind.icon size={18} />
        <span><b>{kind.title}</b> <span class="muted small">{kind.description}</span></span>
      </a>
    </li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(260px, 100%), 1fr));
    gap: 8px;
    margin: 0;
    padding: 0;
    list-style: none;
  }
  a {
    display: flex;
    align-items: center;
    gap: 12px;
    height: 100%;
    padding: 9px 12px;
    border: 1px solid var(--border);
    border-radius: 8px;
    background: var(--surface);
  }
  a:hover {
    background: var(--hover-bg);
    text-decoration: none;
  }
  b {
    display: block;
  }
</style>
