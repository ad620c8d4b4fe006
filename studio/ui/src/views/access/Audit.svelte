<!--
  This node's audit log, newest first, with a button that verifies its hash chain. Each entry
  contains the hash of the previous one, so the verification detects changed and removed entries.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { get } from "../../lib/api";
  import { formatCount, pluralize, formatTime } from "../../lib/format";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { server } from "../../lib/state.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";

  interface Entry {
    Number: number;
    Time: string;
    Caller: string;
    Via: string; // the kind of credential
    From: string; // the client's IP address
    Action: string;
    Target: string;
    Outcome: string;
    Status: number; // the HTTP status code
    Credential?: string; // the ID of the credential, such as a thumbprint
    Reason?: string;
    Count?: number; // number of rejected requests that this entry represents
  }

  const PAGE_SIZE = 50;

  // A page is requested by a cursor, which is an entry number: the page holds the entries before
  // it. The server can only page toward older entries, so the URL parameter "before" lists the
  // cursors of all visited pages, separated by "-". The last cursor selects the current page, and
  // the button Newer removes it. Just after a click on Older, the previous page is still displayed
  // and ends at the current cursor; Older is disabled during that time.
  const pageCursors = $derived(currentRoute.query.before?.match(/\d+/g) ?? []);
  const before = $derived(pageCursors.at(-1));
  // One extra entry is requested, to find out whether older entries exist.
  const log = new PolledResource<{ Results: Entry[] }>("admin/audit", () => ({ pageSize: PAGE_SIZE + 1, before }));
  const entries = $derived(log.value?.Results.slice(0, PAGE_SIZE));

  let verifying = $state(false);
  let verification = $state.raw<{ Valid: boolean; Entries: number; Problems: string[] | null } | null>(null);
  let failure = $state.raw<unknown>(null);

  const goToPage = (cursors: (string | number)[]) => setQuery({ before: cursors.join("-") });

  async function verify() {
    [verifying, verification, failure] = [true, null, null];
    try {
      verification = await get("admin/audit/verify");
    } catch (e) {
      failure = e;
    }
    verifying = false;
  }
</script>

<div class="toolbar">
  <button class="button primary" disabled={verifying} onclick={verify}>{verifying ? "Verifying…" : "Verify log"}</button>
  <span class="muted">Administration and refused sign-ins on node {server.node}. Each node has its own log.</span>
  <span class="ml-auto"></span>
  <button class="button" disabled={!before} onclick={() => goToPage([])}>Newest</button>
  <button class="button" disabled={!before} onclick={() => goToPage(pageCursors.slice(0, -1))}>Newer</button>
  <button
    class="button"
    disabled={(log.value?.Results.length ?? 0) <= PAGE_SIZE || entries!.at(-1)!.Number === Number(before)}
    onclick={() => goToPage([...pageCursors, entries!.at(-1)!.Number])}
  >
    Older
  </button>
</div>
{#if failure ?? log.failure}<ErrorMessage error={failure ?? log.failure} />{/if}
{#key before}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
  <div class="body" role="region" aria-label="Audit log" tabindex="0">
    {#if verification?.Valid}
      <StatusSummary
        good
        title="The audit log is intact"
        text="The hash chain of {pluralize(verification.Entries, 'entry', 'entries')} was verified."
      />
    {:else if verification}
      <StatusSummary
        good={false}
        title="The audit log was changed or damaged"
        text="Keep a copy of its files, and check who has access to this machine."
      />
      <ul class="error">
        {#each verification.Problems ?? [] as problem, i (i)}<li>{problem}</li>{/each}
      </ul>
    {/if}
    {#if entries?.length}
      <div class="card">
        <HorizontalScroll>
          <table class="data-table">
            <thead>
              <tr><th class="number">Entry</th><th>Time</th><th>Caller</th><th>Action and target</th><th>Outcome</th></tr>
            </thead>
            <tbody>
              {#each entries as entry, i (i)}
                <tr>
                  <td class="number muted">{formatCount(entry.Number)}</td>
                  <td class="nowrap">{formatTime(entry.Time)}</td>
                  <td class="name" title={entry.Credential}>
                    {entry.Caller || "–"}
                    <div class="muted small nowrap">{[entry.Via, entry.From].filter(Boolean).join(", ")}</div>
                  </td>
                  <td class="name">
                    <code>{entry.Action}</code>
                    <div class="muted small">{entry.Target}</div>
                  </td>
                  <td class="name">
                    <span class={{ Started: "muted", Succeeded: "" }[entry.Outcome] ?? "error"}>{entry.Outcome}</span>
                    {#if entry.Count! > 1}{formatCount(entry.Count!)} times{/if}
                    {#if entry.Status >= 400}<span class="muted">({entry.Status})</span>{/if}
                    {#if entry.Reason}<div class="muted small">{entry.Reason}</div>{/if}
                  </td>
                </tr>
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
      </div>
    {:else if entries}
      <p class="muted">{before ? "No older entries." : "No entries yet. Changes by administrators and refused sign-ins appear here."}</p>
    {/if}
  </div>
{/key}

<style>
  .nowrap {
    white-space: nowrap;
  }
  ul {
    margin: -6px 0 14px;
    padding-left: 50px;
    overflow-wrap: anywhere;
  }
</style>
