<!-- The live statistics of a database: its contents and its activity. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { get, databasePath } from "../../lib/api";
  import { formatBytes, formatCount, formatDuration, pluralize } from "../../lib/format";
  import { openFeed } from "../../lib/live";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { isPlayground, may } from "../../lib/session.svelte";
  import StatsCard from "./StatsCard.svelte";

  const POLL_MS = 1000;

  // Progress is a message of the feed stats/live. Waiting is the number of documents and tombstones
  // that an index still has to process.
  interface Progress {
    CountOfDocuments: number;
    LastEtag: number;
    WritesQueued: number;
    Indexes: { Name: string; State: string; Paused: boolean; Stale: boolean; Entries: number; Waiting: number; MappedPerSecond: number }[];
  }
  interface Collection {
    Name: string;
    CountOfDocuments: number;
    DocumentsSize: { SizeInBytes: number };
    DocumentsSizeBeforeCompression: { SizeInBytes: number };
    RevisionsSize: { SizeInBytes: number };
    TombstonesSize: { SizeInBytes: number };
  }
  interface Transaction {
    Environment: string;
    Kind: "Read" | "Write" | "Commit";
    Id: number;
    Count?: number; // the number of readers that share this state
    Age: number; // in milliseconds
    PagesHeld?: number; // the number of old pages that are retained for it
  }
  // Consumer is a reader of the database's change feed. Position is the etag up to which it no
  // longer needs tombstones. The later ones, TombstonesHeldBack, cannot be purged yet.
  interface Consumer {
    Name: string;
    Position: number;
    TombstonesHeldBack: number;
    Status: string;
  }

  let stats = $state.raw<Record<string, any> | null>(null);
  let collections = $state.raw<Collection[]>([]);
  let transactions = $state.raw<Transaction[]>([]);
  let consumers = $state.raw<Consumer[]>([]);
  let progress = $state.raw<Progress | null>(null);
  let failure = $state<unknown>(null);

  async function load(database: string) {
    try {
      const [detailedStats, sizes, txInfo, changeFeed] = await Promise.all([
        get(databasePath(database, "stats/detailed")),
        get<{ Collections: Record<string, Collection> }>(databasePath(database, "collections/stats/detailed")),
        may("admin", database) && !isPlayground()
          ? get<{ Environments: { Name: string; Transactions: Transaction[] }[] }>(databasePath(database, "debug/txinfo"))
          : { Environments: [] },
        get<{ Consumers: Consumer[] }>(databasePath(database, "debug/change-feed")),
      ]);
      stats = detailedStats;
      collections = Object.values(sizes.Collections).sort((a, b) => b.DocumentsSize.SizeInBytes - a.DocumentsSize.SizeInBytes);
      transactions = txInfo.Environments.flatMap((e) => e.Transactions.map((t) => ({ ...t, Environment: e.Name })));
      consumers = changeFeed.Consumers;
      failure = null;
    } catch (e) {
      failure = e;
    }
  }

  $effect(() => {
    const { database } = currentRoute;
    let timer: ReturnType<typeof setTimeout>;
    let stopped = false;
    const poll = async () => {
      if (!document.hidden) await load(database);
      if (!stopped) timer = setTimeout(poll, POLL_MS);
    };
    void poll();
    // Index progress changes faster than the rest, so it comes from a live feed.
    const feed = openFeed<Progress>(databasePath(database, "stats/live"), { onMessage: (payload) => (progress = payload) });
    return () => {
      stopped = true;
      clearTimeout(timer);
      feed.close();
    };
  });

  const formatSize = (s: { SizeInBytes: number }) => formatBytes(s.SizeInBytes);
  const TRANSACTION_LABELS = { Read: "Read", Write: "Write", Commit: "Committing" };
</script>

<div class="body">
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if stats}
    <div class="cards">
      <StatsCard
        title="Documents"
        stats={[
          ["Documents", formatCount(progress?.CountOfDocuments ?? stats.CountOfDocuments), link("documents")],
          ["Revisions", formatCount(stats.CountOfRevisionDocuments)],
          ["Attachments", formatCount(stats.CountOfAttachments)],
          ["Counter groups", formatCount(stats.CountOfCounterEntries)],
          ["Time series segments", formatCount(stats.CountOfTimeSeriesSegments)],
          ["Conflicts", formatCount(stats.CountOfDocumentsConflicts), isPlayground() ? "" : link("conflicts")],
          ["Tombstones", formatCount(stats.CountOfTombstones)],
        ]}
      />
      <StatsCard
        title="On disk"
        stats={[
          ["Total", formatSize(stats.SizeOnDisk)],
          ["Data file", formatBytes(stats.Storage.DataFileBytes)],
          ["Journals", formatBytes(stats.Storage.JournalFileBytes)],
          ["Unflushed data", formatBytes(stats.Storage.UnflushedBytes)],
          ["Slow disk operations", formatCount(stats.Storage.SlowIO)],
        ]}
      />
      <StatsCard
        title="Database state"
        stats={[
          ["Last etag", formatCount(progress?.LastEtag ?? stats.LastDatabaseEtag)],
          ["Pending writes", formatCount(progress?.WritesQueued ?? stats.NumberOfTransactionMergerQueueOperations)],
          ["Identities", formatCount(stats.CountOfIdentities), link("identities")],
          ["Compare-exchange values", formatCount(stats.CountOfCompareExchange), link("compare-exchange")],
          ["Database ID", stats.DatabaseId],
          ["Change vector", stats.DatabaseChangeVector || "–"],
        ]}
      />
    </div>

    <section>
      <h2>Collections</h2>
      <HorizontalScroll card>
        <table class="data-table" aria-label="Collections">
          <thead>
            <tr>
              <th>Name</th>
              <th class="number">Documents</th>
              <th class="number">Size</th>
              <th class="number">Before compression</th>
              <th class="number">Size of revisions</th>
              <th class="number">Size of tombstones</th>
            </tr>
          </thead>
          <tbody>
            {#each collections as c (c.Name)}
              <tr>
                <td><a href={link("documents", { collection: c.Name })}>{c.Name}</a></td>
                <td class="number">{formatCount(c.CountOfDocuments)}</td>
                <td class="number">{formatSize(c.DocumentsSize)}</td>
                <td class="number">{formatSize(c.DocumentsSizeBeforeCompression)}</td>
                <td class="number">{formatSize(c.RevisionsSize)}</td>
                <td class="number">{formatSize(c.TombstonesSize)}</td>
              </tr>
            {:else}
              <tr>
                <td colspan="6" class="muted">
                  No documents yet. {#if may("write")}<a href={link("document")}>Create the first one</a>.{/if}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </section>

    <section>
      <h2>Indexes</h2>
      <HorizontalScroll card>
        <table class="data-table" aria-label="Indexes">
          <thead>
            <tr>
              <th>Name</th><th>State</th><th class="number">Entries</th><th class="number">Pending</th><th class="number">
                Documents per second
              </th>
            </tr>
          </thead>
          <tbody>
            {#each progress?.Indexes ?? [] as i (i.Name)}
              <tr>
                <td><a href={link("index", { name: i.Name })}>{i.Name}</a></td>
                <td>
                  {#if i.State !== "Normal"}<span class={["tag", { error: i.State !== "Idle" }]}>{i.State}</span>
                  {:else if i.Paused}<span class="tag">Paused</span>
                  {:else if i.Stale}<span class="tag warning">Stale</span>
                  {:else}<span class="tag success">Up to date</span>{/if}
                </td>
                <td class="number">{formatCount(i.Entries)}</td>
                <td class="number">{formatCount(i.Waiting)}</td>
                <td class="number">{formatCount(Math.round(i.MappedPerSecond))}</td>
              </tr>
            {:else}
              <tr>
                <td colspan="5" class="muted">{progress ? "No indexes yet. Queries create the auto-indexes they need." : "Connecting…"}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </section>

    {#if may("admin") && !isPlayground()}<section>
        <h2>Open transactions</h2>
        <HorizontalScroll card>
          <table class="data-table" aria-label="Open transactions">
            <thead><tr><th>Environment</th><th>Type</th><th class="number">Open for</th><th class="number">Retained pages</th></tr></thead>
            <tbody>
              {#each transactions as t, i (i)}
                <tr>
                  <td>{t.Environment}</td>
                  <td>{TRANSACTION_LABELS[t.Kind]}{(t.Count ?? 1) > 1 ? `, ${pluralize(t.Count!, "reader")}` : ""}</td>
                  <td class="number">{formatDuration(t.Age)}</td>
                  <td class="number">{formatCount(t.PagesHeld ?? 0)}</td>
                </tr>
              {:else}
                <tr><td colspan="4" class="muted">No open transactions. A long-running transaction keeps old pages in memory.</td></tr>
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
      </section>{/if}

    <section>
      <h2>Change feed consumers</h2>
      <HorizontalScroll card>
        <table class="data-table" aria-label="Change feed consumers">
          <thead>
            <tr><th>Consumer</th><th class="number">Position</th><th class="number">Retained tombstones</th><th>Status</th></tr>
          </thead>
          <tbody>
            {#each consumers as c (c.Name)}
              <tr>
                <td>{c.Name}</td>
                <td class="number">{formatCount(c.Position)}</td>
                <td class="number">{formatCount(c.TombstonesHeldBack)}</td>
                <td>{c.Status}</td>
              </tr>
            {:else}
              <tr><td colspan="4" class="muted">No consumers. Tombstones are removed by the next cleanup.</td></tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </section>
  {/if}
</div>

<style>
  .body {
    display: grid;
    gap: 24px;
    align-content: start;
    height: 100%;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(300px, 100%), 1fr));
    gap: 14px;
  }
  section {
    display: grid;
    gap: 8px;
    min-width: 0;
  }
</style>
