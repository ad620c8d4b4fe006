<!-- Loads the task named in the URL into an editor. Without a name, it opens a new draft. -->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError } from "../../lib/api";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { Draft, type Definition } from "./draft.svelte";
  import { TASK_KINDS } from "./kinds";

  // createNew returns the initial definition of a new task of the given type. editor renders the
  // draft once it is loaded.
  let { createNew, editor }: { createNew: (kind: string) => Definition | Promise<Definition>; editor: Snippet<[Draft]> } = $props();

  // A view can edit several task types, such as all ETL types. The URL parameter "type" selects one
  // of them.
  const kinds = Object.keys(TASK_KINDS).filter((kind) => TASK_KINDS[kind]!.view === currentRoute.view);
  const kind = $derived(kinds.find((k) => k === currentRoute.query.type) ?? kinds[0]!);
  const name = $derived(currentRoute.query.name ?? "");

  let draft = $state.raw<Draft | null>(null);
  let failure = $state.raw<unknown>(null);

  $effect(() => {
    const requested = { kind, name };
    // Saving a new or renamed task puts its name into the URL. The open draft is already that task,
    // so it is not loaded again.
    if (untrack(() => draft?.kind === kind && draft.name === name)) return;
    let isCurrent = true; // false once the URL names another task, or the view is closed
    draft = failure = null;
    untrack(async () =>
      requested.name ? Draft.load(requested.kind, requested.name) : new Draft(requested.kind, await createNew(requested.kind)),
    ).then(
      (loaded) => isCurrent && (draft = loaded),
      (e) => isCurrent && (failure = e),
    );
    return () => (isCurrent = false);
  });
</script>

{#if !name && !may("admin")}
  <p>Only administrators of the database create this kind of task. <a href={link("tasks")}>Go to tasks</a></p>
{:else if draft}{#key draft}{@render editor(draft)}{/key}
{:else if failure instanceof ApiError && failure.status === 404}
  <p>There is no task named <b>{name}</b>. <a href={link("tasks")}>Go to tasks</a></p>
{:else if failure}<ErrorMessage error={failure} />
{:else}<p class="muted" role="status">Loading…</p>{/if}

<style>
  p {
    padding: 24px 16px;
    overflow-wrap: anywhere;
  }
</style>
