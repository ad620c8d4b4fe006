<!--
  The report of an import or its dry run: warnings, counts per item type, and errors with their line
  numbers.
-->
<script lang="ts">
  import { formatCount, pluralize } from "../../lib/format";
  import { itemTypeTitle, type TransferReport } from "./transfer";

  let { report }: { report: TransferReport } = $props();

  const items = $derived(Object.entries(report.Items).filter(([, counts]) => counts.ReadCount + counts.ErroredCount > 0));
  // For a dry run, only ten problems are listed, so that the preview below them stays in view.
  const problems = $derived((report.Problems ?? []).slice(0, report.DryRun ? 10 : undefined));
  const omittedCount = $derived((report.ProblemCount ?? 0) - problems.length);
  // existing holds a label and a count for each group of documents whose ID was already taken.
  // WrittenCount includes all of these, so the remainder are the new documents.
  const existing = $derived(
    Object.entries({
      "already there, unchanged": report.UnchangedCount ?? 0,
      "in place of an existing document": report.ReplacedCount ?? 0,
      "with an ID that is earlier in the file": report.DuplicateCount ?? 0,
    }).filter(([, n]) => n > 0),
  );
  const newCount = $derived(existing.reduce((rest, [, n]) => rest - n, report.Items.Documents?.WrittenCount ?? 0));
  const capitalize = (text: string) => text.replace(/^\p{Ll}/u, (letter) => letter.toUpperCase());
</script>

{#if report.Warnings?.length}
  <ul class="warnings" aria-label="Warnings">
    {#each report.Warnings as warning, i (i)}<li>{capitalize(warning)}</li>{/each}
  </ul>
{/if}
{#if items.length}
  <table class="data-table" aria-label={report.DryRun ? "Contents" : "Items"}>
    <thead>
      <tr>
        <th>Type</th><th class="number">Read</th><th class="number">{report.DryRun ? "To write" : "Written"}</th><th class="number">
          Skipped
        </th><th class="number"> Failed </th>
      </tr>
    </thead>
    <tbody>
      {#each items as [kind, counts] (kind)}
        <tr>
          <td>{itemTypeTitle(kind)}</td>
          <td class="number">{formatCount(counts.ReadCount)}</td>
          <td class="number">{formatCount(counts.WrittenCount)}</td>
          <td class="number">{formatCount(counts.SkippedCount)}</td>
          <td class={["number", { error: counts.ErroredCount }]}>{formatCount(counts.ErroredCount)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
{/if}
{#if existing.length}
  <p class="small">Documents: {formatCount(newCount)} new; {existing.map(([label, n]) => `${formatCount(n)} ${label}`).join("; ")}.</p>
{/if}
{#if problems.length}
  <table class="data-table" aria-label={report.DryRun ? "Errors found" : "Problems"}>
    <thead><tr><th class="number">Line</th><th class="number">Column</th><th>Item</th><th>Error</th></tr></thead>
    <tbody>
      {#each problems as p (p.Item)}
        <tr>
          <td class="number">{formatCount(p.Line)}</td>
          <td class="number">{formatCount(p.Column)}</td>
          <td>{p.ID || itemTypeTitle(p.Kind)}</td>
          <td class="message">{p.Message}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if omittedCount > 0}<p class="muted small">And {pluralize(omittedCount, "more problem")}.</p>{/if}
{/if}
{#if report.Notes?.length}
  <ul class="small">
    {#each report.Notes as note, i (i)}<li>{capitalize(note)}</li>{/each}
  </ul>
{/if}

<style>
  td {
    vertical-align: top;
  }
  li,
  .message {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  ul {
    margin: 0;
    padding-left: 18px;
  }
  .warnings {
    padding: 8px 12px 8px 28px;
    border-radius: var(--radius);
    background: var(--warning-bg);
    color: var(--warning);
  }
  @media (max-width: 480px) {
    table.data-table :is(th, td) {
      padding-inline: 4px;
      font-size: var(--font-size-sm);
      white-space: normal;
    }
    table.data-table td:not(.number) {
      overflow-wrap: anywhere;
    }
  }
</style>
