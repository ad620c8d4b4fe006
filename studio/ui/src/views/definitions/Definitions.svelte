<!--
  Manages indexes, tasks and settings as files: downloads them, compares files with this database,
  and applies them. Each difference is shown as a unified diff, without its first two lines, which
  only name the file.
-->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { saveFile } from "../../lib/files";
  import { formatCount, pluralize } from "../../lib/format";
  import { manualLink } from "../../lib/manual";
  import { notifySuccess, showToast, notifyError } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { zip } from "../../lib/zip";
  import { TestRun } from "../tasks/test-run.svelte";
  import {
    ACTIONS,
    applyDefinitions,
    exportDefinitions,
    FOLDERS,
    guessFolder,
    readFiles,
    type Change,
    type DefinitionFile,
  } from "./definitions";

  const database = currentRoute.database;
  // The last comparison, which is a dry run on the server. It keeps the files and the prune option
  // that were compared, so that Apply sends the same. plan identifies the changes that were found.
  const testRun = new TestRun<{ files: DefinitionFile[]; prune: boolean; changes: Change[]; plan: string; warnings: string[] }>();
  const ACTION_ORDER = Object.keys(ACTIONS);

  let files = $state.raw<Promise<DefinitionFile[]> | null>(null); // the files that the user chose
  // isFolder is true if the user chose a whole folder rather than individual files. Only a folder
  // counts as the complete set of definitions. With individual files, the definitions that have no
  // file are neither listed nor deleted.
  let isFolder = $state(false);
  let folder = $state(""); // for individual files: their folder, one of FOLDERS
  let prune = $state(false); // delete the definitions that have no file in the folder
  let confirming = $state(false);
  let folderInput: HTMLInputElement;
  let filesInput: HTMLInputElement;

  const changes = $derived(
    (testRun.result?.changes ?? [])
      .filter((change) => isFolder || change.Action !== "Keep")
      .sort((a, b) => ACTION_ORDER.indexOf(a.Action) - ACTION_ORDER.indexOf(b.Action)),
  );
  const countChanges = (action: Change["Action"]) => changes.filter((change) => change.Action === action).length;
  // The number of definitions that Apply would create, update or delete.
  const applicableCount = $derived(changes.filter((change) => ACTIONS[change.Action].applies).length);

  const summary = $derived.by(() => {
    const [refused, locked] = [countChanges("Refused"), countChanges("Locked")];
    if (refused)
      return {
        good: false,
        bad: true,
        title: `${pluralize(refused, "definition")} can't be applied`,
        text: "Nothing is applied until that is corrected.",
      };
    const text = `Compared ${pluralize(testRun.result?.files.length ?? 0, "file")}.${locked ? ` What is locked stays as it is.` : ""}`;
    if (changes.length === 0) return { good: true, title: `${database} matches the files`, text };
    return { good: false, title: `${pluralize(changes.length, "difference")} between the files and ${database}`, text };
  });

  async function download() {
    const exported = await exportDefinitions();
    if (exported.length === 0) return showToast(`${database} has no definitions yet.`);
    saveFile(`${database}-definitions.zip`, zip(exported.map((f) => [f.path, f.text])), "application/zip");
  }

  const compare = () =>
    testRun.run("", async (signal) => {
      const selected = await files!;
      if (!isFolder) folder ||= await guessFolder(selected[0]!.path);
      if (!isFolder && !folder) throw new Error("Choose the folder that these files belong in: it says what they define.");
      const list = isFolder ? selected : selected.map((f) => ({ ...f, path: `${folder}/${f.path}` }));
      const shouldPrune = isFolder && prune;
      const { Changes, Plan, Warnings } = await applyDefinitions(list, { dryRun: true, prune: shouldPrune }, signal);
      return { files: list, prune: shouldPrune, changes: Changes, plan: Plan, warnings: Warnings ?? [] };
    });

  function onFilesSelected({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
    [files, isFolder, folder] = [readFiles([...input.files!]), input === folderInput, ""];
    input.value = ""; // lets the user choose the same files again after correcting them
    void compare();
  }

  async function applyAll() {
    const compared = testRun.result!;
    try {
      const { Applied, Changes } = await applyDefinitions(compared.files, { dryRun: false, prune: compared.prune, plan: compared.plan });
      if (!Applied) throw new Error(Changes.find((change) => change.Action === "Refused")?.Note ?? "Nothing was applied.");
      notifySuccess(`${pluralize(Changes.filter((change) => ACTIONS[change.Action].applies).length, "change")} applied to ${database}.`);
    } finally {
      await compare();
    }
  }
</script>

<div class="view">
  <div class="toolbar">
    <button class="button" onclick={() => download().catch((e) => notifyError(e, "Couldn't download the definitions"))}>
      <Download size={15} /> Download all
    </button>
    <button class="button" onclick={() => folderInput.click()}>Compare a folder…</button>
    <button class="button" onclick={() => filesInput.click()}>Compare files…</button>
    <input type="file" hidden webkitdirectory aria-label="Folder of definitions" onchange={onFilesSelected} bind:this={folderInput} />
    <input type="file" hidden multiple accept=".json" aria-label="Files of definitions" onchange={onFilesSelected} bind:this={filesInput} />
    {#if isFolder}
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={() => prune, (on) => ((prune = on), compare())} /> Delete what the folder doesn't have
      </label>
    {:else if files}
      <label class="checkbox-label">
        <span class="muted">They belong in</span>
        <select class="input" bind:value={() => folder, (name) => ((folder = name), compare())}>
          <option value="" disabled>Choose a folder</option>
          {#each FOLDERS as name (name)}<option>{name}</option>{/each}
        </select>
      </label>
    {/if}
    <button
      class="button primary ml-auto"
      disabled={testRun.busy || applicableCount === 0 || countChanges("Refused") > 0}
      onclick={() => (confirming = true)}
    >
      Apply
    </button>
  </div>
  {#if testRun.failure}<ErrorMessage error={testRun.failure} />{/if}
  <div class="body" aria-busy={testRun.busy}>
    {#if testRun.result}
      <StatusSummary {...summary} />
      {#each testRun.result.warnings as warning}<p class="warning" role="alert">{warning}</p>{/each}
      {#each changes as change (change)}
        <section class="card flush" aria-label={change.File || change.Name}>
          <header>
            <span class="tag {ACTIONS[change.Action].tone}">{change.Action}</span>
            <b>{change.Name}</b> <span class="muted mono">{change.File}</span>
            {#if change.Action === "Keep"}<p class="muted">Only the database has it.</p>{:else if change.Note}<p
                class={change.Action === "Refused" ? "error" : "muted"}
              >
                {change.Note}
              </p>{/if}
          </header>
          {#if change.Diff && change.Action !== "Keep"}
            <div class="diff">
              {#each change.Diff.trimEnd().split("\n").slice(2) as line, i (i)}<pre
                  class={{ muted: line[0] === "@", added: line[0] === "+", removed: line[0] === "-" }}>{line}</pre>{/each}
            </div>
          {/if}
        </section>
      {/each}
    {:else if testRun.busy}<p class="muted" role="status">Comparing…</p>
    {:else}
      <h2>Take definitions from one environment to the next</h2>
      <p class="muted intro">
        Indexes, tasks, subscriptions, backups and settings are small JSON files for version control, without secrets. Download them from
        one database, and compare them with another. Nothing changes until you apply them. <code>rookery definitions</code> does the same in
        a <a href={manualLink("operate/environments.md")}>deployment</a>.
      </p>
    {/if}
  </div>
</div>

{#if confirming}
  <Confirm
    title="Apply to {database}?"
    confirmLabel="Apply {pluralize(applicableCount, 'change')}"
    confirmText={countChanges("Delete") ? database : ""}
    onConfirm={applyAll}
    close={() => (confirming = false)}
  >
    <p>
      This creates {formatCount(countChanges("Create"))}, updates {formatCount(countChanges("Update"))} and deletes {formatCount(
        countChanges("Delete"),
      )}. A changed index is built beside the old one, which answers queries until then.
    </p>
  </Confirm>
{/if}

<style>
  .intro {
    max-width: 720px;
    margin-top: 2px;
  }
  section {
    margin-bottom: 10px;
    overflow: hidden;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 2px 10px;
    padding: 9px 14px;
    overflow-wrap: anywhere;
  }
  header p {
    flex-basis: 100%;
  }
  .diff {
    padding: 6px 0;
    border-top: 1px solid var(--border);
  }
  pre {
    padding: 0 14px;
  }
  .added {
    background: var(--success-bg);
  }
  .removed {
    background: var(--error-bg);
  }
</style>
