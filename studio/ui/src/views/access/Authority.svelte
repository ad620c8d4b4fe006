<!--
  The cluster's certificate authority and the certificate of each node, with a button that rotates
  both.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { post } from "../../lib/api";
  import { saveFile } from "../../lib/files";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import { joinWithAnd } from "../cluster/cluster";
  import { DAY_MS, msUntil } from "./access";
  import Expires from "./Expires.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";

  interface Status {
    // A rotation creates a new Signing CA. The old one is Trusted as long as some nodes still have
    // its certificates, and then Retired. Certificate is DER, encoded in Base64.
    Authorities: { Id: string; State: "Signing" | "Trusted" | "Retired"; NotAfter: string; Certificate: string }[];
    // Authority is the ID of the CA that issued the node's certificate. Current is true if that is
    // the Signing one.
    Nodes: { NodeTag: string; Authority: string; NotAfter: string | null; Current: boolean }[];
  }

  // Renewal is overdue this long before a node's certificate expires. Nodes normally renew about 30
  // days before.
  const OVERDUE_MS = 14 * DAY_MS;
  const STATE_LABELS = { Signing: "Signs new certificates", Trusted: "Trusted", Retired: "Retired" };

  const status = new PolledResource<Status>("admin/certificates/authority");

  let rotating = $state(false); // the dialog that confirms a rotation is open
  let immediately = $state(false); // the rotation stops trusting the old CA at once

  const formatNodes = (list: Status["Nodes"]) => `${list.length === 1 ? "node" : "nodes"} ${joinWithAnd(list.map((n) => n.NodeTag))}`;

  function summarizeStatus({ Authorities, Nodes }: Status) {
    const overdue = Nodes.filter((n) => msUntil(n.NotAfter) < OVERDUE_MS);
    const outdated = Nodes.filter((n) => !n.Current);
    if (overdue.length > 0)
      return {
        good: false,
        title: `Certificate renewal is overdue on ${formatNodes(overdue)}`,
        text: "A node renews its certificate while it can reach the cluster. Check that it is running, and read its log.",
      };
    if (outdated.length > 0 || Authorities.some((a) => a.State === "Trusted"))
      return {
        good: false,
        title: outdated.length > 0 ? `Rotation is waiting for ${formatNodes(outdated)}` : "Rotation is in progress",
        text: "The cluster keeps working. A node that is down gets its new certificate when it returns.",
      };
    return {
      good: true,
      title: "Every node has a current certificate",
      text: "Nodes renew their certificates automatically, without a restart.",
    };
  }

  async function rotate() {
    const { Nodes } = await post<Status>("admin/certificates/authority/rotate", { query: { now: immediately } });
    notifySuccess(
      immediately || Nodes.every((n) => n.Current) ? "Certificate authority rotated." : "Rotation of the certificate authority started.",
    );
    await status.refresh();
  }

  function download() {
    const trusted = status.value!.Authorities.filter((a) => a.State !== "Retired");
    const toPem = (base64: string) => `-----BEGIN CERTIFICATE-----\n${base64.replace(/.{1,64}/g, "$&\n")}-----END CERTIFICATE-----\n`;
    saveFile(
      "ca.pem",
      trusted.map((a) => toPem(a.Certificate)),
      "application/x-pem-file",
    );
  }
</script>

<div class="toolbar">
  <button class="button" disabled={!status.value} onclick={download}>Download ca.pem</button>
  {#if may("cluster admin")}<button class="button" onclick={() => ([rotating, immediately] = [true, false])}>Rotate authority</button>{/if}
</div>
{#if status.failure}<ErrorMessage error={status.failure} />{/if}
{#if status.value}
  <div class="body">
    <StatusSummary {...summarizeStatus(status.value)} />
    <section class="card list" aria-label="Authorities">
      <header>
        <h2>Authorities</h2>
        <span class="muted small">Clients have to trust one of these</span>
      </header>
      <table class="data-table">
        <thead><tr><th>ID</th><th>State</th><th>Expires</th></tr></thead>
        <tbody>
          {#each status.value.Authorities as a (a.Id)}
            <tr>
              <td class="mono">{a.Id}</td>
              <td class={{ muted: a.State === "Retired" }}>{STATE_LABELS[a.State]}</td>
              <td><Expires item={a} noWarning={a.State === "Retired"} /></td>
            </tr>
          {/each}
        </tbody>
      </table>
    </section>
    <section class="card list" aria-label="Node certificates">
      <header><h2>Node certificates</h2></header>
      <table class="data-table">
        <thead><tr><th>Node</th><th>Signed by</th><th>State</th><th>Expires</th></tr></thead>
        <tbody>
          {#each status.value.Nodes as n (n.NodeTag)}
            <tr>
              <td><b class="node-badge">{n.NodeTag}</b></td>
              <td class="mono">{n.Authority || "–"}</td>
              <td>
                {#if n.Current}Current{:else}<span class="tag warning">Waiting for renewal</span>{/if}
              </td>
              <td>
                {#if n.NotAfter}<Expires item={n} noWarning={msUntil(n.NotAfter) >= OVERDUE_MS} />{:else}–{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </section>
  </div>
{/if}

{#if rotating}
  <Confirm
    title="Rotate the certificate authority?"
    confirmLabel="Rotate authority"
    confirmText={immediately ? "rotate" : ""}
    onConfirm={rotate}
    close={() => (rotating = false)}
  >
    <p>
      The cluster creates a new authority, and each node gets a new certificate while it runs. Client certificates and API keys keep
      working.
    </p>
    <label class="checkbox-label"><input type="checkbox" bind:checked={immediately} /> Stop trusting the old authority at once</label>
    {#if immediately}
      <p class="error">
        Do this only if its key was stolen. All join tokens are revoked. Nodes that are down have to join again. Give clients the new <code>
          ca.pem
        </code>.
      </p>
    {/if}
  </Confirm>
{/if}

<style>
  .node-badge {
    display: inline-grid;
    place-items: center;
    min-width: 22px;
    height: 22px;
    padding: 0 5px;
    border-radius: 5px;
    background: var(--selected-bg);
    font-size: var(--font-size-sm);
  }
</style>
